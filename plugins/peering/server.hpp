#pragma once

#include <switchyard/catalog/state.hpp>
#include <switchyard/grpc/client.h>
#include <switchyard/grpc/status.hpp>
#include <switchyard/interfaces.hpp>
#include <switchyard/netrpc/invoker.hpp>
#include <switchyard/raft/consensus.hpp>
#include <switchyard/task.hpp>
#include <switchyard/workers.hpp>

#include <plugins/peering/background.hpp>
#include <plugins/peering/config.hpp>
#include <plugins/peering/outcome.hpp>
#include <plugins/peering/records.hpp>
#include <plugins/peering/turns.hpp>
#include <proto/consul/command.hpp>
#include <proto/consul/structure.hpp>

#include <google/protobuf/message_lite.h>

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace switchyard::peering {

using consul::CommandType;

/// What everything here works with. Peerings have one thread, on which all that waits goes on; what
/// does not say otherwise is for that one.
class Server {
public:
  Server(const Host& host, Config config);

  /// Any thread.
  [[nodiscard]] const Host& host() const noexcept { return host_; }

  /// Any thread.
  [[nodiscard]] const Config& config() const noexcept { return config_; }

  /// Any thread.
  [[nodiscard]] Workers& worker() noexcept { return worker_; }

  /// Any thread.
  [[nodiscard]] Background& background() noexcept { return background_; }

  [[nodiscard]] const Records& records() const noexcept { return records_; }

  [[nodiscard]] const InterfaceHandle<sy_grpc_client>& grpc() const noexcept { return grpc_; }

  /// Whether this server leads, with all that was committed before in its state. Any thread.
  [[nodiscard]] bool leads() const noexcept { return leads_; }

  /// Whether raft says so, which is before that. Any thread.
  [[nodiscard]] bool elected() const;

  /// Whether it leads, and its catalog is not being swapped. Any thread but a loop.
  [[nodiscard]] bool ready() const { return leads() && records_.readable(); }

  /// In a swap of raft or of the catalog a server that leads is not ready(), and is again by then.
  static constexpr std::chrono::seconds kLeadBack{3};
  static constexpr std::chrono::milliseconds kLookInterval{20}; ///< of who waits for that

  /// True once it is ready(); false when another server leads, this plugin leaves, or at `until`.
  [[nodiscard]] Task<bool> becomes_ready(Workers::Clock::time_point until);

  /// Any thread.
  void lead(bool leads) noexcept { leads_ = leads; }

  /// Whether this plugin goes, hands over, or has not begun: nothing is begun that lasts. Any
  /// thread.
  [[nodiscard]] bool leaves() const noexcept { return leaves_; }

  void leave(bool leaves) noexcept { leaves_ = leaves; }

  /// Address of the server that leads; empty while nobody is known to.
  [[nodiscard]] std::string leader() const;

  /// Refuses what only the leader does.
  [[nodiscard]] GrpcStatus refuse(std::string_view text) const;

  /// Runs `body`, which reads the catalog for nobody, and logs what it throws; but not that the
  /// catalog is being swapped, for then all is looked at again.
  void look(const std::function<void()>& body) const;

  /// Goes on after that time.
  [[nodiscard]] Task<> pause(std::chrono::nanoseconds time);

  /// Held from reading the record of a peering that is dialled until it is written again, whole:
  /// where it is dialled must never be older than the secret that is shown there.
  [[nodiscard]] Task<Turns::Turn> rewrite() { return rewrites_.take(); }

  /// Ends when the catalog has applied what was proposed before: by the version before this one, or
  /// on a stream that has not waited for it. Until then nothing can be compared with what is there.
  [[nodiscard]] Task<Outcome> barrier();

  /// Has the catalog apply a command.
  [[nodiscard]] Task<Outcome>
  propose(CommandType command, const google::protobuf::MessageLite& body);

  /// Has it apply several, each a structure, in any order. After one that fails no more are begun,
  /// nor when this plugin leaves, or `unwanted` says so.
  using Unwanted = std::function<bool()>;

  template <consul::Structured Body>
  [[nodiscard]] Task<Outcome>
  propose(CommandType command, const std::vector<Body>& bodies, Unwanted unwanted = {}) {
    std::vector<std::vector<std::byte>> written;
    for (const auto& body : bodies)
      consul::encode(body, written.emplace_back());
    return propose_all(command, std::move(written), std::move(unwanted));
  }

  /// Calls a method of net/rpc in this process.
  template <consul::Structured Reply, consul::Structured Request>
  [[nodiscard]] Task<std::pair<Outcome, Reply>> call(std::string method, const Request& request) {
    std::vector<std::byte> bytes;
    consul::encode(request, bytes);
    return decoded<Reply>(call_bytes(std::move(method), std::move(bytes)));
  }

  /// The same for bodies that are no structures.
  using Answer = std::pair<Outcome, std::vector<std::byte>>;
  [[nodiscard]] Task<Answer> call_bytes(std::string method, std::vector<std::byte> body);

private:
  Task<Outcome>
  propose_all(CommandType command, std::vector<std::vector<std::byte>> bodies, Unwanted unwanted);

  template <class Reply>
  static Task<std::pair<Outcome, Reply>> decoded(Task<Answer> call) {
    auto [outcome, body] = co_await std::move(call);
    if (!outcome) co_return std::pair{std::move(outcome), Reply{}};
    constexpr std::uint32_t kReplyMax = 1U << 30; // it has come already, and from this process
    auto reply = consul::decode<Reply>(body, {.bytes_max = kReplyMax, .list_bytes = kReplyMax});
    if (!reply) co_return std::pair{Outcome{SY_INVALID, reply.error().message()}, Reply{}};
    co_return std::pair{Outcome{}, *std::move(reply)};
  }

  const Host host_;
  const Config config_;
  const CatalogState catalog_;
  const RaftConsensus raft_;
  const NetrpcInvoker netrpc_;
  const InterfaceHandle<sy_grpc_client> grpc_;
  const Records records_{catalog_};
  Turns rewrites_;
  Workers worker_;
  Background background_{host_};
  std::atomic<bool> leads_ = false;
  std::atomic<bool> leaves_ = true;
};

} // namespace switchyard::peering
