#include <switchyard/signal.hpp>

#include <plugins/peering/server.hpp>
#include <plugins/peering/status.hpp>
#include <proto/peerstream/status.hpp>

#include <coroutine>
#include <memory>

namespace switchyard::peering {
namespace {

// A version that was replaced waits for its commands in stop(), as does the catalog's: both have to
// within limits.control_timeout, or their code stays.
constexpr std::chrono::seconds kApplyTimeout{8};
constexpr std::size_t kTogether = 64; // commands on their way at once

/// Waits for an answer that comes on any thread, perhaps from inside of `begin`, and goes on on the
/// worker.
template <class Begin>
class [[nodiscard]] Answered {
public:
  Answered(Workers& worker, Begin begin) : worker_{worker}, begin_{std::move(begin)} {}

  [[nodiscard]] bool await_ready() const noexcept { return false; }

  /// Not inlined: the coroutine may have gone on before this returns.
  [[nodiscard, gnu::noinline]] bool await_suspend(std::coroutine_handle<> waiting) {
    waiting_ = waiting;
    const auto status = begin_(*this);
    if (status == SY_OK) return true;
    outcome_ = {status, {}};
    return false;
  }

  [[nodiscard]] std::pair<Outcome, std::vector<std::byte>> await_resume() {
    return {std::move(outcome_), std::move(body_)};
  }

  void answer(sy_status status, std::string_view error, std::span<const std::byte> body) {
    outcome_ = {status, error};
    body_.assign(body.begin(), body.end());
    worker_.post([waiting = waiting_] { waiting.resume(); });
  }

private:
  Workers& worker_;
  Begin begin_;
  std::coroutine_handle<> waiting_;
  Outcome outcome_;
  std::vector<std::byte> body_;
};

std::string_view why_not(sy_status status) {
  return status == SY_UNSUPPORTED
             ? "a server of this cluster is a Consul that knows no peerings: replace it first"
             : "the catalog takes no commands now";
}

} // namespace

Server::Server(const Host& host, Config config)
    : host_{host},
      config_{std::move(config)},
      catalog_{host},
      raft_{host},
      endpoints_{host, SY_NETRPC_ENDPOINTS},
      grpc_{host, SY_GRPC_CLIENT} {}

std::string Server::leader() const {
  std::string address;
  static_cast<void>(
      raft_.state([&](const sy_raft_state& state) { address = view(state.leader_address); }));
  return address;
}

bool Server::elected() const {
  bool elected = false;
  static_cast<void>(
      raft_.state([&](const sy_raft_state& state) { elected = state.role == SY_RAFT_LEADER; }));
  return elected;
}

Task<bool> Server::becomes_ready(Workers::Clock::time_point until) {
  while (!ready()) {
    const bool follows = !leader().empty() && !elected();
    if (follows || leaves() || Workers::Clock::now() >= until) co_return false;
    co_await pause(kLookInterval);
  }
  co_return true;
}

GrpcStatus Server::refuse(std::string_view text) const {
  return status_of(peerstream::not_leading(std::string{text}, leader()));
}

void Server::look(const std::function<void()>& body) const {
  logged_at_boundary(host_, [&] {
    try {
      body();
    } catch (const Failure& failure) {
      if (!raft_not_now(failure.status())) throw;
    }
  });
}

Task<> Server::pause(std::chrono::nanoseconds time) {
  Signal over;
  worker_.at(Workers::Clock::now() + time, [&over] { over.give(); });
  co_await over;
}

Task<Outcome> Server::propose(CommandType command, const google::protobuf::MessageLite& body) {
  std::vector<std::byte> bytes(body.ByteSizeLong());
  body.SerializeToArray(bytes.data(), static_cast<int>(bytes.size()));
  return propose_all(command, {std::move(bytes)}, {});
}

Task<Outcome> Server::propose_all(
    CommandType command, std::vector<std::vector<std::byte>> bodies, Unwanted unwanted) {
  struct Flight {
    std::size_t up = 0;
    Outcome outcome;
    Signal landed;
  };

  const auto flight = std::make_shared<Flight>();
  const auto done = [this, flight](const RaftOutcome& told) {
    worker_.post([flight, outcome = Outcome{told.status, told.error}] {
      --flight->up;
      if (flight->outcome) flight->outcome = outcome;
      flight->landed.give();
    });
  };
  for (auto next = bodies.begin();;) {
    const bool begun = next != bodies.begin();
    if (begun && next != bodies.end() && leaves_ && flight->outcome)
      flight->outcome = {SY_AGAIN, "this version of the plugin goes"};
    if (next != bodies.end() && flight->outcome && unwanted && unwanted())
      flight->outcome = {SY_CANCELLED, "the stream has ended"};
    if (next != bodies.end() && flight->outcome && flight->up < kTogether) {
      ++flight->up;
      const auto type = static_cast<std::uint8_t>(command);
      const auto status = catalog_.propose(type, *next++, kApplyTimeout, done);
      if (status != SY_OK) done({status, 0, {}, why_not(status)});
    } else if (flight->up != 0) {
      co_await flight->landed;
    } else {
      co_return flight->outcome;
    }
  }
}

Task<Server::Answer> Server::call_bytes(std::string method, std::vector<std::byte> body) {
  const auto begin = [&](auto& answered) {
    const auto endpoints = endpoints_.lease();
    if (!endpoints) return SY_REVOKED;
    const sy_netrpc_done done =
        [](void* context, sy_status status, sy_string error, sy_bytes reply) noexcept {
          auto& self = *static_cast<std::remove_reference_t<decltype(answered)>*>(context);
          if (status == SY_OK && error.size != 0) status = SY_REFUSED;
          self.answer(status, view(error), view(reply));
        };
    return endpoints->invoke(
        endpoints.provider(), to_c(std::string_view{method}), to_c(body), done, &answered);
  };
  co_return co_await Answered{worker_, begin};
}

} // namespace switchyard::peering
