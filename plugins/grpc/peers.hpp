#pragma once

#include <switchyard/connection.h>

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

namespace switchyard::grpc {

/// Who is at the other end of a connection, as the host has found out.
struct Peer {
  std::string remote;      ///< "ip:port"
  std::string server_name; ///< as sy_connection_info.server_name
  std::string peer_names;  ///< as sy_connection_info.peer_names
  bool tls = false;
  bool known = false;   ///< false: its connection has ended
  bool peering = false; ///< it asked for a name for which nobody shows a certificate
  /// Of a direct one: by then (sy_loops.now) gRPC has said GOAWAY to it, for its age.
  std::optional<std::chrono::nanoseconds> aged;
  /// Its calls whose service waits for the next of a stream of requests.
  mutable std::atomic<std::uint32_t> reading = 0;
};

/// "server.<dc>.peering.<trust domain>", in any case. Source: Consul.
[[nodiscard]] bool is_peering_name(std::string_view server_name);

/// gRPC's descriptor of a connection, from what it calls the peer: "fd:NUMBER".
[[nodiscard]] std::optional<int> descriptor_in(std::string_view uri) noexcept;

/// Leads from what gRPC knows of a connection, the number of its descriptor, to who is behind it.
/// gRPC closes a descriptor after the last call of its connection has gone, so the number means
/// what it meant for as long as somebody asks for a call's peer. Any thread.
class Peers {
public:
  /// Remembers who is behind a descriptor, instead of who was behind the one before of that number.
  std::shared_ptr<const Peer>
  add(int descriptor,
      const sy_connection_info& info,
      std::optional<std::chrono::nanoseconds> aged = {});

  /// Does nothing when the number has been given to another one.
  void forget(int descriptor, const Peer& added);

  /// `uri` is as gRPC says it. What is empty is not known: the connection has ended.
  [[nodiscard]] std::shared_ptr<const Peer> find(std::string_view uri) const;

private:
  struct Shard {
    std::mutex mutex;
    std::unordered_map<int, std::shared_ptr<const Peer>> peers;
  };

  static constexpr std::size_t kShards = 16;

  [[nodiscard]] Shard& shard(int descriptor) const {
    return shards_[static_cast<std::size_t>(descriptor) % kShards];
  }

  mutable std::array<Shard, kShards> shards_;
};

} // namespace switchyard::grpc
