#include <plugins/catalog/cluster/peers.hpp>
#include <proto/consul/duration.hpp>
#include <proto/consul/time.hpp>

#include <algorithm>
#include <span>
#include <vector>

namespace switchyard::catalog {
namespace {

// As serf says whether a member is there. Source: hashicorp/serf 0.9, MemberStatus.
constexpr std::int64_t kUnknown = 0;
constexpr std::int64_t kAlive = 1;
constexpr std::int64_t kFailed = 4;

constexpr std::chrono::nanoseconds kNever{-1};

bool is_healthy(
    const consul::ServerHealth& peer,
    std::uint64_t term,
    std::uint64_t last_index,
    const consul::AutopilotConfig& criteria) {
  return peer.serf_status == kAlive && peer.last_contact != kNever &&
         peer.last_contact <= criteria.last_contact_threshold && peer.last_term == term &&
         (peer.last_index >= last_index ||
          last_index - peer.last_index <= criteria.max_trailing_logs);
}

} // namespace

void Peers::start() {
  const std::lock_guard lock{mutex_};
  leads_ = true;
  started_ = Workers::Clock::now();
  workers_.cancel(next_);
  next_ = workers_.at(started_, [this] { ask_all(); });
}

void Peers::stop() {
  const std::lock_guard lock{mutex_};
  leads_ = false;
  workers_.cancel(next_);
  seen_.clear();
}

void Peers::ask_all() {
  Leader leader;
  std::string own;
  std::vector<consul::ServerHealth> peers;
  static_cast<void>(raft_.state([&](const sy_raft_state& state) {
    leader = {state.term, state.last_index};
    own = view(state.id);
    for (const auto& server : std::span{state.servers, state.server_count}) {
      auto& peer = peers.emplace_back();
      peer.id = view(server.id);
      peer.address = view(server.address);
      peer.voter = server.voter != 0;
      peer.leader = peer.id == own;
    }
  }));
  {
    const std::lock_guard lock{mutex_};
    if (!leads_) return;
    workers_.cancel(next_);
    next_ = workers_.at(Workers::Clock::now() + kPeriod, [this] { ask_all(); });
    if (peers.empty()) return; // raft is being swapped
    std::erase_if(seen_, [&](const auto& seen) {
      return std::ranges::find(peers, seen.first, &consul::ServerHealth::id) == peers.end();
    });
    std::erase_if(consuls_, [&](const std::string& id) {
      return std::ranges::find(peers, id, &consul::ServerHealth::id) == peers.end();
    });
    for (auto peer : peers) { // or one that is silent would be missed until its call has failed
      peer.last_contact = kNever;
      peer.stable_since = consul::time_of(std::chrono::system_clock::now());
      seen_.try_emplace(peer.id, peer);
    }
  }
  std::vector<std::string> ids;
  for (const auto& peer : peers) {
    ids.push_back(peer.id);
    if (peer.leader) {
      note(peer, leader, consul::ServerStats{"0", leader.term, leader.last_index});
    } else {
      ask(peer, leader);
    }
  }
  if (std::ranges::any_of(peers, &consul::ServerHealth::leader)) listed_(ids);
}

void Peers::ask(const consul::ServerHealth& peer, const Leader& leader) {
  std::vector<std::byte> request;
  consul::encode(consul::ServerStatsRequest{.software = true}, request);
  const auto told = [this, peer, leader](sy_status status, std::string_view error, auto reply) {
    std::optional<consul::ServerStats> stats;
    if (status == SY_OK && error.empty()) {
      if (auto decoded = consul::decode<consul::ServerStats>(reply)) stats = *std::move(decoded);
    }
    workers_.post([this, peer, leader, stats] { note(peer, leader, stats); }); // it reads the disk
  };
  static_cast<void>(
      remote_.call(peer.address, SY_DIAL_OUTGOING, "Status.RaftStats", request, told));
}

void Peers::note(
    consul::ServerHealth peer,
    const Leader& leader,
    const std::optional<consul::ServerStats>& stats) {
  peer.serf_status = stats ? kAlive : kFailed;
  peer.last_contact = kNever;
  if (stats) {
    peer.version = kConsulVersion;
    peer.last_term = stats->last_term;
    peer.last_index = stats->last_index;
    if (const auto contact = consul::parse_duration(stats->last_contact)) {
      peer.last_contact = *contact;
    }
  }
  peer.healthy = is_healthy(peer, leader.term, leader.last_index, criteria_());
  peer.stable_since = consul::time_of(std::chrono::system_clock::now());
  {
    const std::lock_guard lock{mutex_};
    const auto listed = seen_.find(peer.id); // it may have been removed since it was asked
    if (!leads_ || listed == seen_.end()) return;
    auto& seen = listed->second;
    if (seen.healthy == peer.healthy) peer.stable_since = seen.stable_since;
    seen = peer;
    if (stats) consuls_.erase(peer.id);
    if (stats && !peer.leader && stats->software.empty()) consuls_.insert(peer.id);
  }
  if (stats) answered_(peer);
}

bool Peers::has_looked() const {
  const std::lock_guard lock{mutex_};
  if (seen_.empty()) return false;
  const auto awaited = [](const auto& seen) { return seen.second.serf_status == kUnknown; };
  return std::ranges::none_of(seen_, awaited) || Workers::Clock::now() >= started_ + kPeriod;
}

std::set<std::string> Peers::consuls() const {
  const std::lock_guard lock{mutex_};
  return consuls_;
}

void Peers::inherit_consul(std::string_view id) {
  const std::lock_guard lock{mutex_};
  consuls_.emplace(id);
}

consul::OperatorHealthReply Peers::health() const {
  consul::OperatorHealthReply reply;
  auto& servers = reply.servers.emplace();
  {
    const std::lock_guard lock{mutex_};
    for (const auto& [_, peer] : seen_)
      servers.push_back(peer);
  }
  const auto voters = std::ranges::count_if(servers, &consul::ServerHealth::voter);
  const auto healthy = std::ranges::count_if(
      servers, [](const consul::ServerHealth& peer) { return peer.voter && peer.healthy; });
  reply.healthy = !servers.empty() && std::ranges::all_of(servers, &consul::ServerHealth::healthy);
  reply.failure_tolerance = std::max<std::int64_t>(0, healthy - (voters / 2 + 1));
  return reply;
}

} // namespace switchyard::catalog
