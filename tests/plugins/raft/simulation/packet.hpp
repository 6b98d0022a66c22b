#pragma once

#include <plugins/raft/core/action.hpp>
#include <proto/raftwire/request.hpp>

#include <memory>
#include <optional>
#include <span>
#include <vector>

namespace switchyard::raft::simulation {

using Bytes = std::vector<std::byte>;

/// A request on the wire, and what the real codec reads there; that points into the bytes.
struct RequestPacket {
  explicit RequestPacket(Bytes written);
  RequestPacket(const RequestPacket&) = delete;

  const Bytes bytes;
  std::optional<raftwire::Request> request; ///< none: the receiver closes the connection
  std::span<const std::byte> behind;        ///< the state of a snapshot
};

/// An answer on the wire, and what the real codec reads there for who has sent `asked`.
struct AnswerPacket {
  AnswerPacket(Bytes written, const Message& asked);
  AnswerPacket(const AnswerPacket&) = delete;

  const Bytes bytes;
  bool whole = false;
  AnswerBody body;
  std::string_view error;
};

/// The packet of the last message of a kind. Most say what the one before has said, and the codec
/// would make the same of them again.
template <class Said, class Packet>
class LastPacket {
public:
  /// What `said` points to has to stay until the next call.
  template <class Make>
  [[nodiscard]] std::shared_ptr<const Packet> of(const Said& said, Make make) {
    if (!packet_ || said != said_) {
      said_ = said;
      packet_ = make();
    }
    return packet_;
  }

private:
  Said said_;
  std::shared_ptr<const Packet> packet_;
};

} // namespace switchyard::raft::simulation
