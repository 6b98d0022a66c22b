#include <plugins/catalog/cluster/router.hpp>
#include <proto/consul/query.hpp>

#include <random>
#include <utility>

namespace switchyard::catalog {
namespace {

constexpr std::string_view kHop = "rpc error making call: ";

// For a server that has lost the lead to tell what has come of a write, as one that lives does.
constexpr std::chrono::seconds kLastWord{2};

/// Up to a sixteenth of how long calls are held, so that not all come back at once.
std::chrono::nanoseconds pause(std::chrono::nanoseconds hold) {
  thread_local std::minstd_rand generator{std::random_device{}()};
  return std::chrono::nanoseconds{
      std::uniform_int_distribution<std::int64_t>{1, hold.count() / 16}(generator)};
}

/// What an operator needs of a leader that will never catch up, as its state machine has stopped.
bool mends_cluster(const Call& call) {
  return call.method().starts_with("Operator.Raft") || call.method() == "Operator.ServerHealth";
}

bool is_loopback(std::string_view address) {
  return address.starts_with("127.") || address.starts_with("[::1]:") ||
         address.starts_with("localhost:");
}

/// What the leader says of itself, for it may have moved. But the cluster's word where that would
/// lead a call back here or to a third server, as a forgotten 127.0.0.1:8300 does.
std::string_view address_of_leader(const sy_raft_state& state) {
  const auto said = view(state.leader_address);
  if (said.empty()) return {};
  bool astray = said == view(state.address);
  std::string_view known;
  for (const auto& server : std::span{state.servers, state.server_count}) {
    if (view(server.id) == view(state.leader_id)) known = view(server.address);
    astray |= view(server.address) == said;
  }
  astray |= is_loopback(said) && !known.empty() && !is_loopback(known);
  return astray ? known : said;
}

} // namespace

/// A call that another server answers.
struct Router::Forward {
  Router& router;
  CallPointer call;
  Terms terms;
  Here here;
  const sy_netrpc_call* id;
  bool hurried; ///< it does not wait for anything new
  Call::Clock::time_point sent;
  Outstanding::Token token;
};

Router::Router(
    const Host& host,
    std::string datacenter,
    std::string server_name,
    std::chrono::nanoseconds hold,
    const RaftConsensus& raft,
    const Leadership& leadership,
    std::function<bool()> is_blank,
    Workers& workers,
    Outstanding& outstanding,
    const Metrics& metrics)
    : datacenter_{std::move(datacenter)},
      server_name_{std::move(server_name)},
      hold_{hold},
      raft_{raft},
      leadership_{leadership},
      is_blank_{std::move(is_blank)},
      workers_{workers},
      outstanding_{outstanding},
      metrics_{metrics},
      client_{host, SY_NETRPC_CLIENT} {}

bool Router::is_here(const Terms& terms) const {
  if (!is_local(terms)) return false;
  return terms.own || (terms.read && terms.stale && leadership_.ever() && !is_blank_()) ||
         leadership_.surely_ready();
}

bool Router::is_local(const Terms& terms) const {
  return terms.datacenter.empty() || terms.datacenter == datacenter_;
}

void Router::route(CallPointer call, Terms terms, Here here) {
  if (is_here(terms)) return here(std::move(call));
  if (!is_local(terms)) return call->fail(kNoPath);
  if (mends_cluster(*call) && leadership_.leader().here) return here(std::move(call));
  if (const auto leader = other_leader(); !leader.empty()) {
    forward(std::move(call), std::move(terms), std::move(here), leader);
    if (other_leader() != leader) follow(); // which has not seen it yet
    return;
  }
  again(std::move(call), std::move(terms), std::move(here));
  if (leadership_.surely_ready()) workers_.post([this] { resume(); }); // since is_here() looked
}

std::string Router::other_leader() const {
  std::string address;
  static_cast<void>(raft_.state([&](const sy_raft_state& state) {
    if (state.role != SY_RAFT_LEADER) address = address_of_leader(state);
  }));
  return address;
}

void Router::again(CallPointer call, Terms terms, Here here) {
  const auto now = Call::Clock::now();
  if (!holds_ || call->hold(hold_, now) <= now) {
    metrics_.no_leader.add();
    return call->fail(kNoLeader);
  }
  const std::lock_guard lock{held_mutex_};
  held_.push_back(decision(std::move(call), std::move(terms), std::move(here)));
  if (held_.size() == 1) workers_.at(now + pause(hold_), [this] { resume(); });
}

Workers::Task Router::decision(CallPointer call, Terms terms, Here here) {
  return
      [this, call = std::move(call), terms = std::move(terms), here = std::move(here)]() mutable {
        route(std::move(call), std::move(terms), std::move(here));
      };
}

void Router::resume() {
  for (auto& decide : take_held())
    decide();
}

std::vector<Workers::Task> Router::take_held() {
  const std::lock_guard lock{held_mutex_};
  return std::exchange(held_, {});
}

void Router::forward(CallPointer call, Terms terms, Here here, const std::string& address) {
  const auto client = client_.lease();
  if (!client) return again(std::move(call), std::move(terms), std::move(here));
  const auto sent = Call::Clock::now();
  call->forwarded(sent);
  const std::lock_guard lock{mutex_}; // before it is noted it cannot be answered, or cancelled
  const bool hurried = call->hurried();
  auto forward = std::make_unique<Forward>(Forward{
      *this,
      call,
      std::move(terms),
      std::move(here),
      call->id(),
      hurried,
      sent,
      outstanding_.begin()});
  sy_netrpc_request request{};
  request.struct_size = sizeof request;
  request.tls = SY_DIAL_OUTGOING;
  request.address = to_c(std::string_view{address});
  request.server_name = to_c(std::string_view{server_name_});
  request.method = to_c(std::string_view{call->method()});
  const auto now = hurried ? consul::without_wait(call->body()) : std::vector<std::byte>{};
  request.body = to_c(now.empty() ? call->body() : std::span{now});
  request.timeout = static_cast<std::uint64_t>((forward->terms.patience + hold_).count());
  request.flags = forward->terms.blocks && !hurried ? SY_NETRPC_BLOCKS : 0;
  sy_netrpc_invocation* invocation = nullptr;
  const auto status =
      client->call(client.provider(), &request, &Router::answered, forward.get(), &invocation);
  if (status != SY_OK) {
    return again(std::move(call), std::move(forward->terms), std::move(forward->here));
  }
  metrics_.forwarded.add();
  forwarded_[forward->id] = {
      invocation, forward->terms.read && !hurried, forward->terms.read, address};
  static_cast<void>(forward.release());
}

void Router::answered(void* context, sy_status status, sy_string error, sy_bytes reply) {
  const std::unique_ptr<Forward> forward{static_cast<Forward*>(context)};
  auto& self = forward->router;
  std::unique_lock lock{self.mutex_};
  const auto noted = self.forwarded_.extract(forward->id);
  lock.unlock();
  const bool recalled = noted && noted.mapped().recalled && !noted.mapped().cancelled;
  auto& call = *forward->call;
  const auto text = view(error);
  // Nobody was reached, or netrpc drains.
  const bool not_sent = status == SY_REFUSED || (status != SY_OK && text == SY_NETRPC_NOT_SENT);
  if (status == SY_CANCELLED) {
    if (!forward->terms.read && !(recalled && not_sent))
      return recalled ? call.fail(std::string{kHop}.append(kLeadershipLost)) : call.abandon();
    if (self.ended_ || (forward->hurried && !recalled) || !call.awaited()) return;
    if (!recalled) call.hurry();
    if (recalled || !not_sent) call.hold_anew();
    if (!recalled && self.holds_) { // nothing is wrong with the leader, and a drain waits
      self.workers_.post(
          self.decision(forward->call, std::move(forward->terms), std::move(forward->here)));
      return;
    }
    return self.again(forward->call, std::move(forward->terms), std::move(forward->here));
  }
  if (status == SY_INVALID) {
    return call.fail(std::string{kHop}.append("the leader's answer is damaged, or too large"));
  }
  const auto now = Call::Clock::now();
  if (status == SY_TIMED_OUT && forward->terms.read &&
      now - forward->sent > forward->terms.patience)
    return call.fail(std::string{kHop}.append("the leader's answer did not come in time"));
  const bool no_leader = text.find(kNoLeader) != std::string_view::npos;
  if (status == SY_OK && text.empty()) return call.reply(view(reply));
  if (no_leader || not_sent || (status != SY_OK && forward->terms.read)) {
    // A blocking query may have been held in another election, minutes ago. Not so what has waited
    // for a dial: it would go on like that beyond the drain of a swap.
    if (!not_sent && now - forward->sent > self.hold_ &&
        now - call.first_forwarded() < forward->terms.patience)
      call.hold_anew();
    return self.again(forward->call, std::move(forward->terms), std::move(forward->here));
  }
  call.fail(std::string{kHop}.append(status == SY_OK ? text : "EOF"));
}

void Router::cancel(const sy_netrpc_call* call) {
  const std::lock_guard lock{mutex_};
  const auto found = forwarded_.find(call);
  if (found == forwarded_.end()) return;
  if (!found->second.waits) return; // one that is hurried already would get no answer
  found->second.cancelled = true;
  if (const auto client = client_.lease())
    client->cancel(client.provider(), found->second.invocation);
}

void Router::follow() {
  const auto leader = other_leader();
  if (leader.empty() && !leadership_.leader().here && !leadership_.ready()) return;
  const std::lock_guard lock{mutex_};
  const auto client = client_.lease();
  if (!client) return;
  const auto now = Call::Clock::now();
  bool waits = false;
  for (auto& [_, forwarded] : forwarded_) {
    if (forwarded.address == leader) {
      forwarded.deposed.reset();
    } else if (forwarded.read || now - forwarded.deposed.value_or(now) >= kLastWord) {
      forwarded.recalled = true;
      client->cancel(client.provider(), forwarded.invocation);
    } else if (!forwarded.deposed) {
      forwarded.deposed = now;
      waits = true;
    }
  }
  if (waits) workers_.at(now + kLastWord, [this] { follow(); });
}

void Router::cancel_all() {
  ended_ = true;
  take_held().clear();
  const std::lock_guard lock{mutex_};
  const auto client = client_.lease();
  if (!client) return;
  for (const auto& [_, forwarded] : forwarded_)
    client->cancel(client.provider(), forwarded.invocation);
}

} // namespace switchyard::catalog
