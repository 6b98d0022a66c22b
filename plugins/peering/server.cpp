#include <switchyard/signal.hpp>

#include <plugins/peering/server.hpp>
#include <plugins/peering/status.hpp>
#include <proto/peerstream/status.hpp>

#include <memory>

namespace switchyard::peering {
namespace {

// A version that was replaced waits for its commands in stop(), as does the catalog's: both have to
// within limits.control_timeout, or their code stays.
constexpr std::chrono::seconds kApplyTimeout{8};
constexpr std::size_t kTogether = 64; // commands on their way at once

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
      netrpc_{host},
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

Task<Outcome> Server::barrier() {
  Outcome outcome;
  Signal passed;
  const auto status = raft_.barrier(kApplyTimeout, [&](const RaftOutcome& told) {
    outcome = {told.status, told.error};
    worker_.post([&passed] { passed.give(); });
  });
  if (status != SY_OK) co_return Outcome{status, why_not(status)};
  co_await passed;
  co_return outcome;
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
  Answer answer;
  Signal answered;
  const auto status = netrpc_.invoke(method, body, [&](const NetrpcOutcome& told) {
    const bool refused = told.status == SY_OK && !told.error.empty();
    answer.first = {refused ? SY_REFUSED : told.status, told.error};
    answer.second.assign(told.reply.begin(), told.reply.end());
    worker_.post([&answered] { answered.give(); });
  });
  if (status != SY_OK) co_return Answer{{status, {}}, {}};
  co_await answered;
  co_return answer;
}

} // namespace switchyard::peering
