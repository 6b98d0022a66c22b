#include <switchyard/failure.hpp>

#include <plugins/grpc/call.hpp>
#include <plugins/grpc/held_messages.hpp>
#include <plugins/grpc/refusal.hpp>
#include <plugins/grpc/server.hpp>

#include <absl/base/internal/sysinfo.h>
#include <absl/synchronization/mutex.h>
#include <boost/assert.hpp>
#include <grpc/grpc_posix.h>
#include <grpc/grpc_security.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <string>
#include <unistd.h>
#include <utility>

namespace switchyard::grpc {
namespace {

// Calls that can come before the queue's threads ask for more; others wait in gRPC, at the price of
// a search.
constexpr std::size_t kWaiting = 32;

// What gRPC takes when it is not told. Source: its doc/keepalive.md.
constexpr std::chrono::seconds kKeepaliveTimeout{20};

int milliseconds(std::chrono::nanoseconds duration) {
  return static_cast<int>(std::chrono::ceil<std::chrono::milliseconds>(duration).count());
}

// As few as will do: for every connection gRPC 1.51 builds a tree of them anew, once a filter that
// reads them, at some 5000 instructions an argument.
std::vector<grpc_arg> arguments_of(ServerRole role, const Config& config) {
  const auto& limits = role.external ? config.external : config.internal;
  std::vector<grpc_arg> arguments;
  const auto set = [&arguments](const char* key, int value) {
    grpc_arg argument{};
    argument.type = GRPC_ARG_INTEGER;
    argument.key = const_cast<char*>(key); // gRPC copies it
    argument.value.integer = value;
    arguments.push_back(argument);
  };
  set(GRPC_ARG_MAX_RECEIVE_MESSAGE_LENGTH, -1);      // `Call` sees to it, which saves a filter
  set(GRPC_ARG_ENABLE_PER_MESSAGE_DECOMPRESSION, 0); // gRPC's has no limit: `inflate` does it
  set(GRPC_ARG_MAX_CONCURRENT_STREAMS, static_cast<int>(limits.max_streams));
  set(GRPC_ARG_KEEPALIVE_TIME_MS, milliseconds(config.keepalive_interval));
  if (config.keepalive_timeout != kKeepaliveTimeout)
    set(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, milliseconds(config.keepalive_timeout));
  // Also pings on connections without a call, in both directions, and any number of ours.
  set(GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1);
  set(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
  set(GRPC_ARG_HTTP2_MIN_RECV_PING_INTERVAL_WITHOUT_DATA_MS,
      milliseconds(config.min_ping_interval));
  set(GRPC_ARG_ENABLE_CHANNELZ, 0);
  if (role.direct) set(GRPC_ARG_MAX_CONNECTION_AGE_MS, milliseconds(config.max_connection_age));
  return arguments;
}

grpc_server* create(ServerRole role, const Config& config, const Quota& quota) {
  auto arguments = arguments_of(role, config);
  auto& shared = arguments.emplace_back();
  shared.type = GRPC_ARG_POINTER;
  shared.key = const_cast<char*>(GRPC_ARG_RESOURCE_QUOTA);
  shared.value.pointer = {quota.get(), grpc_resource_quota_arg_vtable()};
  const grpc_channel_args all{arguments.size(), arguments.data()};
  auto* const server = grpc_server_create(&all, nullptr);
  if (server == nullptr) throw Failure{SY_INTERNAL, "gRPC does not start a server"};
  return server;
}

} // namespace

Quota make_quota(const Config& config) {
  const auto usual = std::max(process_memory() / 2, 2 * config.message_memory);
  const auto bytes = config.memory_quota != 0 ? config.memory_quota : usual;
  Quota quota{grpc_resource_quota_create("servers"), &grpc_resource_quota_unref};
  grpc_resource_quota_resize(quota.get(), std::min<std::uint64_t>(bytes, INT64_MAX));
  return quota;
}

Server::Server(
    ServerRole role,
    const Config& config,
    const Quota& quota,
    const CallEnvironment& environment,
    const CompletionQueue& queue)
    : environment_{environment},
      queue_{queue},
      external_{role.external},
      clear_{grpc_insecure_server_credentials_create()},
      server_{create(role, config, quota)} {
  grpc_server_register_completion_queue(server_, queue_.get(), nullptr);
  grpc_server_start(server_);
  for (std::size_t count = 0; count < kWaiting; ++count) {
    auto& waiting = *waiting_.emplace_back(std::make_unique<Waiting>(*this));
    if (!wait(waiting)) waiting.token = {};
  }
}

Server::~Server() {
  shutdown();
  grpc_server_destroy(server_);
  grpc_server_credentials_release(clear_);
}

/// Under the lock: gRPC 1.51 never answers a question that crosses with its shutdown.
bool Server::wait(Waiting& waiting) {
  const std::lock_guard lock{mutex_};
  return !shutting_down_ && waiting.incoming.ask(server_, queue_.get(), waiting.arrived.tag());
}

void Server::arrived(void* context, bool ok) {
  auto& waiting = *static_cast<Waiting*>(context);
  auto& server = waiting.server;
  if (ok) server.begin(std::exchange(waiting.incoming, Incoming{}));
  if (!ok || !server.wait(waiting)) waiting.token = {};
}

/// Whoever came by the name of peerings had to show no certificate, and may call what is for peers.
bool Server::may_call(const Incoming& incoming) const {
  constexpr std::string_view kPeers = "/hashicorp.consul.internal.peerstream.PeerStreamService/";
  if (!external_ || incoming.method().starts_with(kPeers)) return true;
  const auto peer = environment_.peers.find(incoming.peer());
  return peer->known && !peer->peering; // else it has gone, and nobody waits for an answer
}

void Server::begin(Incoming incoming) {
  incoming.note_peer();
  if (!may_call(incoming)) {
    constexpr const char* kForbidden = "invalid permissions to the specified endpoint";
    environment_.metrics.call_refused();
    return Refusal::start(
        outstanding_.begin(), std::move(incoming), GRPC_STATUS_PERMISSION_DENIED, kForbidden);
  }
  MethodUse method;
  const auto where = external_ ? SY_GRPC_ON_EXTERNAL : SY_GRPC_ON_INTERNAL;
  const auto missing = environment_.services.find(incoming.method(), where, method);
  if (missing.empty()) {
    Call::start(
        environment_, outstanding_.begin(), std::move(incoming), external_, std::move(method));
  } else {
    environment_.metrics.call_refused();
    Refusal::start(outstanding_.begin(), std::move(incoming), GRPC_STATUS_UNIMPLEMENTED, missing);
  }
}

void Server::serve(int descriptor) {
  Outstanding::Token on_its_way;
  {
    const std::lock_guard lock{mutex_};
    if (shutting_down_) {
      ::close(descriptor);
      return;
    }
    on_its_way = outstanding_.begin();
  }
  grpc_server_add_channel_from_fd(server_, descriptor, clear_);
}

void Server::shutdown() {
  {
    const std::lock_guard lock{mutex_};
    if (std::exchange(shutting_down_, true)) return;
    shutdown_ = outstanding_.begin();
  }
  grpc_server_shutdown_and_notify(server_, queue_.get(), shut_down_.tag());
  grpc_server_cancel_all_calls(server_);
  outstanding_.wait();
}

void Server::shut_down(void* self, bool) {
  static_cast<Server*>(self)->shutdown_ = {};
}

void start_library() noexcept {
  // Debian's Abseil is built for debugging: it notes the order of all locks, under a lock of its
  // own.
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
  // Left to itself Abseil finds this out when two threads first wait for one lock, and leaves
  // ENOENT in errno. gRPC 1.51 takes locks between connect() and its look at errno: the call would
  // fail.
  static_cast<void>(absl::base_internal::NominalCPUFrequency());
  ::grpc_init();
}

} // namespace switchyard::grpc
