#include <switchyard/bytes.hpp>
#include <switchyard/failure.hpp>
#include <switchyard/interfaces.hpp>
#include <switchyard/raft/consensus.h>

#include <host/cluster/cluster.hpp>
#include <host/config/address.hpp>
#include <host/json/member.hpp>

#include <boost/json/array.hpp>

#include <algorithm>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace switchyard::host {

namespace json = boost::json;

namespace {

/// What a call into the cluster may take; the command line waits for half a minute.
constexpr std::uint64_t kCallLimit = 20'000'000'000; // ns

using Raft = Lease<sy_raft_consensus>;

const char* role_name(sy_raft_role role) {
  constexpr const char* kNames[] = {"follower", "candidate", "leader"};
  return role <= SY_RAFT_LEADER ? kNames[role] : "unknown";
}

json::object describe(const sy_raft_state& state) {
  json::array servers;
  for (std::size_t at = 0; at < state.server_count; ++at) {
    const auto& server = state.servers[at];
    servers.push_back(json::object{
        {"id", view(server.id)},
        {"address", view(server.address)},
        {"voter", server.voter != 0},
        {"leader", view(server.id) == view(state.leader_id)}});
  }
  return {
      {"id", view(state.id)},
      {"address", view(state.address)},
      {"role", role_name(state.role)},
      {"term", state.term},
      {"leader", {{"id", view(state.leader_id)}, {"address", view(state.leader_address)}}},
      {"servers", std::move(servers)},
      {"configuration",
       {{"index", state.configuration_index}, {"committed", state.configuration_committed != 0}}},
      {"log",
       {{"first", state.first_index},
        {"last", state.last_index},
        {"committed", state.commit_index},
        {"applied", state.applied_index},
        {"snapshot", state.snapshot_index}}},
      {"state_machine", state.machine != 0}};
}

ControlReply peers(const Raft& raft) {
  json::object answer;
  const auto status = raft->state(
      raft.provider(),
      [](void* into, const sy_raft_state* state) {
        *static_cast<json::object*>(into) = describe(*state);
      },
      &answer);
  if (status != SY_OK) return failure("raft does not serve yet");
  return answer;
}

/// A call that is under way.
struct Waiting {
  ControlReply reply;
  Cluster::Post post;
  bool tells_index; ///< of what it has put into the log

  static void
  done(void* context, sy_status status, std::uint64_t index, sy_bytes, const sy_error* error) {
    const std::unique_ptr<Waiting> self{static_cast<Waiting*>(context)};
    auto answer = self->tells_index ? json::object{{"index", index}} : json::object{{"ok", true}};
    if (status != SY_OK) answer = failure(static_cast<const char*>(error->text));
    self->post([reply = self->reply, answer = std::move(answer)]() mutable {
      reply.end(std::move(answer));
    });
  }
};

std::string no_target(std::string_view address) {
  return "\"" + std::string{address} +
         "\" is no address that other servers can dial: ip:port, [ip]:port or name:port";
}

/// What a change of `id` cannot be meant for; empty: it can be made.
std::string problem_of(const Raft& raft, const sy_raft_change& change) {
  struct Known {
    std::string_view id;
    std::string_view address;
    bool member = false;
    bool voter = false;
    std::size_t voters = 0;
    std::string there{}; ///< another server at that address
  } known{view(change.id), view(change.address)};

  if (change.kind != SY_RAFT_REMOVE && !is_target_for_others(view(change.address)))
    return no_target(view(change.address));
  const auto look = [](void* into, const sy_raft_state* state) {
    auto& wanted = *static_cast<Known*>(into);
    for (const auto& server : std::span{state->servers, state->server_count}) {
      wanted.voters += server.voter != 0 ? 1 : 0;
      if (view(server.id) != wanted.id) {
        if (view(server.address) == wanted.address) wanted.there = view(server.id);
        continue;
      }
      wanted.member = true;
      wanted.voter = server.voter != 0;
    }
  };
  if (raft->state(raft.provider(), look, &known) != SY_OK) return {}; // the call says it
  const std::string id{known.id};
  if (change.kind == SY_RAFT_REMOVE && !known.member)
    return "no server is called " + id + "; \"switchyard cluster peers\" lists them";
  if (change.kind == SY_RAFT_REMOVE && known.voter && known.voters == 1)
    return id + " is the only voter: add another one first";
  if (change.kind != SY_RAFT_REMOVE && !known.there.empty())
    return std::string{known.address} + " is the address of " + known.there;
  if (change.kind == SY_RAFT_ADD_NONVOTER && known.voter)
    return id + " has a vote, and would keep it: remove it first, then add it without one";
  return {};
}

template <class Begin>
ControlReply call(const Cluster::Post& post, Begin begin, bool tells_index = true) {
  auto waiting = std::make_unique<Waiting>(Waiting{ControlReply{}, post, tells_index});
  const ControlReply reply = waiting->reply;
  const sy_status status = begin(&Waiting::done, waiting.get());
  if (status == SY_OK) {
    static_cast<void>(waiting.release());
    return reply;
  }
  return failure(
      status == SY_INVALID
          ? "the cluster takes no such change"
          : "raft takes no call now: it is starting or stopping, or too many wait");
}

ControlReply bootstrap(const Cluster::Post& post, const Raft& raft, const json::object& request) {
  struct Founder {
    std::string id;
    std::string address;
  };

  std::vector<Founder> founders;
  if (const auto* list = request.if_contains("servers")) {
    // Whoever has meant several is not to get a cluster of one, for good.
    if (!list->is_array() || !std::ranges::all_of(list->get_array(), &json::value::is_object))
      return failure(R"("servers" takes an array of objects with "id" and "address")");
    for (const auto& one : list->get_array())
      founders.push_back({text(one.get_object(), "id"), text(one.get_object(), "address")});
  }
  if (founders.empty()) { // this server alone
    const auto status = raft->state(
        raft.provider(),
        [](void* into, const sy_raft_state* state) {
          *static_cast<std::vector<Founder>*>(into) = {
              {std::string{view(state->id)}, std::string{view(state->address)}}};
        },
        &founders);
    if (status != SY_OK) return failure("raft does not serve yet");
  }
  std::vector<sy_raft_server> servers;
  for (const auto& founder : founders) {
    if (!is_target_for_others(founder.address)) return failure(no_target(founder.address));
    servers.push_back({to_c(founder.id), to_c(founder.address), 1, 0});
  }
  const auto begin = [&](sy_raft_done done, void* context) {
    return raft->bootstrap(raft.provider(), servers.data(), servers.size(), done, context);
  };
  return call(post, begin, false);
}

} // namespace

Cluster::Cluster(Interfaces& interfaces, Post post)
    : post_{std::move(post)},
      raft_{interfaces.open(this, "a cluster command", SY_RAFT_CONSENSUS)} {}

Cluster::~Cluster() {
  Interfaces::close(raft_);
}

ControlReply Cluster::answer(std::string_view what, const json::object& request) {
  const Raft raft{interfaces_table(), raft_};
  if (!raft) {
    return failure("no plugin of this server keeps a cluster: enable [plugin.raft] in the "
                   "configuration; if it is there, \"switchyard plugin why raft\" says more");
  }
  const auto id = text(request, "id");
  if (what == "peers") return peers(raft);
  if (what == "add" || what == "remove") {
    const auto address = text(request, "address");
    const auto* voter = request.if_contains("voter");
    sy_raft_change change{sizeof change, SY_RAFT_REMOVE, to_c(id), to_c(address), 0};
    if (what == "add") {
      const bool votes = voter == nullptr || *voter != false;
      change.kind = votes ? SY_RAFT_ADD_VOTER : SY_RAFT_ADD_NONVOTER;
    }
    if (const auto problem = problem_of(raft, change); !problem.empty()) return failure(problem);
    return call(post_, [&](sy_raft_done done, void* context) {
      return raft->change(raft.provider(), &change, kCallLimit, done, context);
    });
  }
  if (what == "transfer") {
    return call(post_, [&](sy_raft_done done, void* context) {
      return raft->transfer(raft.provider(), to_c(id), kCallLimit, done, context);
    });
  }
  if (what == "snapshot") {
    return call(post_, [&](sy_raft_done done, void* context) {
      return raft->snapshot(raft.provider(), kCallLimit, done, context);
    });
  }
  if (what == "bootstrap") return bootstrap(post_, raft, request);
  if (what == "recover") {
    const auto begin = [&](sy_raft_done done, void* context) {
      return raft->recover(raft.provider(), done, context);
    };
    return call(post_, begin, false);
  }
  return failure("this server does not know the command 'cluster." + std::string{what} + "'");
}

} // namespace switchyard::host
