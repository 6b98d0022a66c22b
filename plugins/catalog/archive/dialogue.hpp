#pragma once

#include <plugins/catalog/archive/line.hpp>
#include <plugins/catalog/archive/state_file.hpp>
#include <plugins/catalog/machine/image.hpp>
#include <plugins/catalog/server.hpp>
#include <proto/consul/snapshot.hpp>
#include <proto/snapshot/meta.hpp>

#include <cstddef>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace switchyard::catalog {

class ArchiveConnections;

/// What is said on one connection of tag 5: a request, for a restore the archive behind it, the
/// answer, for a save the archive behind that. Source: Consul 1.8.7. One thread.
class Dialogue {
public:
  /// All outlive this.
  Dialogue(Server& server, ArchiveConnections& connections, Line& client)
      : server_{server}, connections_{connections}, client_{client} {}

  /// Holds it to its end; says what the connection is to be ended with.
  [[nodiscard]] sy_close_reason hold();

private:
  [[nodiscard]] std::optional<consul::SnapshotRequest> read_request();
  [[nodiscard]] std::span<const std::byte> next_piece(std::span<std::byte> memory);
  void follow(const consul::SnapshotRequest& request);
  [[nodiscard]] bool held_until(const std::function<bool()>& reached) const;
  [[nodiscard]] bool leads(const consul::SnapshotRequest& request) const;
  void forward(const std::string& address);
  void pass_on_request(Line& leader);
  void pass_on_answer(Line& leader, const std::string& address);
  void save();
  void restore();
  [[nodiscard]] ImageSource source_of(const StateFile& file) const;
  [[nodiscard]] snapshot::Result<snapshot::Meta> unpack(StateFile& file);
  void refuse(std::string_view why);
  void answer(const consul::SnapshotResponse& response);
  void leave();

  Server& server_;
  ArchiveConnections& connections_;
  Line& client_;
  std::vector<std::byte> received_; ///< the request and what has come behind it
  std::size_t request_bytes_ = 0;
  bool answered_ = false;
};

/// As Go quotes a character of that number; what is not ASCII always by its number.
[[nodiscard]] std::string quote_character(std::int64_t number);

} // namespace switchyard::catalog
