#pragma once

#include <switchyard/outstanding.hpp>

#include <plugins/grpc/completion_queue.hpp>
#include <plugins/grpc/config.hpp>
#include <plugins/grpc/incoming.hpp>

#include <memory>
#include <mutex>
#include <vector>

namespace switchyard::grpc {

struct CallEnvironment;

/// Which of gRPC's servers: they differ in what can be called and in what a client may ask.
struct ServerRole {
  bool external;
  bool direct; ///< gRPC has the clients' sockets themselves
};

using Quota = std::unique_ptr<grpc_resource_quota, decltype(&grpc_resource_quota_unref)>;

/// Of Config::memory_quota, for all servers together; each holds it as long as it needs to.
[[nodiscard]] Quota make_quota(const Config& config);

/// One server of gRPC's core: connections in, calls out to the services that are registered.
class Server {
public:
  /// `environment` and `queue` outlive the server. Throws Failure when gRPC makes no server.
  /// [control]
  Server(
      ServerRole role,
      const Config& config,
      const Quota& quota,
      const CallEnvironment& environment,
      const CompletionQueue& queue);
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  /// Takes a connected, non-blocking socket. Closes it at once after shutdown(). Any thread.
  void serve(int descriptor);

  /// Cancels the calls in progress, ends all connections, and returns when services have finished
  /// every call. Does nothing the second time.
  void shutdown();

private:
  /// Waits for a call, again and again.
  struct Waiting {
    explicit Waiting(Server& owner) noexcept : server{owner} {}

    Server& server;
    Outstanding::Token token = server.outstanding_.begin(); ///< until it waits no more
    Incoming incoming;
    Completion arrived{&Server::arrived, this};
  };

  static void arrived(void* waiting, bool ok);
  static void shut_down(void* self, bool ok);
  [[nodiscard]] bool wait(Waiting& waiting);
  void begin(Incoming incoming);
  [[nodiscard]] bool may_call(const Incoming& incoming) const;

  const CallEnvironment& environment_;
  const CompletionQueue& queue_;
  const bool external_;
  grpc_server_credentials* const clear_;
  grpc_server* const server_;
  /// Calls, those who wait for one, sockets on their way to gRPC, and the shutdown.
  Outstanding outstanding_;
  std::vector<std::unique_ptr<Waiting>> waiting_;
  Outstanding::Token shutdown_;
  Completion shut_down_{&Server::shut_down, this};

  std::mutex mutex_; ///< of this
  bool shutting_down_ = false;
};

/// Starts gRPC for the rest of the life of the process. Ending it would take up to 10 s when it has
/// lately waited for a socket (its backup poller), and leaves nothing out of memory that is not
/// pinned there. [control]
void start_library() noexcept;

} // namespace switchyard::grpc
