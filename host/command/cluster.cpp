#include "cluster.hpp"

#include "confirm.hpp"
#include "members.hpp"
#include "report.hpp"
#include "server_answer.hpp"
#include "table.hpp"

#include <host/config/address.hpp>
#include <host/json/member.hpp>

#include <boost/asio/ip/tcp.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <optional>
#include <thread>
#include <utility>

namespace switchyard::host {

namespace json = boost::json;

namespace {

std::string number(const json::object& object, std::string_view key) {
  const auto* value = object.if_contains(key);
  return value != nullptr ? json::serialize(*value) : std::string{};
}

std::string standing(const Member& member) {
  if (member.leader) return "leader";
  if (!member.answers) return {};
  if (member.follows()) return "follower";
  const std::string how = *member.answers ? "out of step" : "silent";
  return member.trouble.empty() ? how : how + ": " + member.trouble;
}

/// Whoever restarts one server after another waits until none lacks anything.
std::string backlog(const Member& member, const json::object& answer) {
  if (member.leader || !member.answers || !member.follows()) return {};
  const auto committed = answer.at("log").at("committed").to_number<std::uint64_t>();
  if (member.match >= committed) return {};
  return ", has " + std::to_string(member.match) + " of " + std::to_string(committed) + " entries";
}

std::string peers_text(const json::object& answer) {
  Table table{{{"SERVER"}, {"ADDRESS"}, {"VOTE"}, {"ROLE"}}};
  const auto members = members_in(answer);
  for (const auto& member : members) {
    const auto role = standing(member) + backlog(member, answer);
    table.add({member.id, member.address, member.voter ? "yes" : "no", role});
  }
  const auto& log = part(answer, "log");
  std::string shown = table.text();
  shown += "\nthis server: " + text(answer, "id") + ", " + text(answer, "role") + " in term " +
           number(answer, "term") + "\nlog: committed " + number(log, "committed") + ", applied " +
           number(log, "applied") + ", last " + number(log, "last") + ", snapshot " +
           number(log, "snapshot") + "\n";
  const auto leaderless = text(part(answer, "leader"), "address").empty();
  const auto is_other_voter = [&](const Member& member) {
    return member.voter && member.id != text(answer, "id");
  };
  if (members.empty()) {
    shown += "this server is in no cluster yet: \"switchyard cluster bootstrap\" begins one here, "
             "\"cluster add\" at the leader of another takes it in\n";
  } else if (leaderless && !member_in(answer, text(answer, "id"))) {
    shown += "this server is no member: it has been removed, or is still being added. Ask one of "
             "those above\n";
  } else if (leaderless && std::ranges::none_of(members, is_other_voter)) {
    shown += "no leader yet: this server is the only voter, and elects itself unless its disk has "
             "failed (\"switchyard status\")\n";
  } else if (leaderless) {
    shown +=
        "no leader is known: a majority of the servers has to run and to reach each other "
        "(the log says whom this one cannot reach, and why; \"switchyard status\" whether "
        "its own disk has failed). If it is lost for good, see \"switchyard cluster recover\"\n";
  }
  const auto* machine = answer.if_contains("state_machine");
  if (machine != nullptr && *machine == false) {
    shown += "nothing is applied: no state machine is there, or it has failed (\"switchyard "
             "status\")\n";
  }
  return shown;
}

/// Asks and says `done` when all went well.
ExitCode carry_out(const Target& target, const json::object& request, const std::string& done) {
  return with_answer(target, request, [&](const json::object& answer) {
    if (target.output == Output::Json) {
      print(answer);
    } else {
      print(done + "\n");
    }
    return kDone;
  });
}

/// How long a server may take to answer a connection.
constexpr std::chrono::seconds kReach{3};

/// Whether somebody takes connections there; this is the machine of the server that would dial.
bool is_reachable(const std::string& address) {
  const auto colon = address.rfind(':');
  auto name = address.substr(0, colon);
  if (name.starts_with('[')) name = name.substr(1, name.size() - 2);
  boost::asio::ip::tcp::iostream there;
  there.expires_after(kReach);
  there.connect(name, address.substr(colon + 1));
  return there.good();
}

json::object to_add(const ClusterOrder& order, bool voter) {
  return {
      {"command", "cluster.add"}, {"id", order.id}, {"address", order.address}, {"voter", voter}};
}

/// Empty when none is known.
std::string leader_in(const json::object& peers) {
  return text(part(peers, "leader"), "id");
}

// Of a server that is to get a vote: how long it may take nothing, how long nothing may be known of
// it (the leader is busy with a swap, say), and how long it may take for all of the log.
constexpr std::chrono::seconds kOutOfStep{5};
constexpr std::chrono::seconds kUnknown{30};
constexpr std::chrono::minutes kCatchingUp{10};
constexpr std::chrono::milliseconds kLook{50};
constexpr std::chrono::seconds kTell{2};

constexpr const char* kSeePeers =
    "may be a member without a vote: see \"switchyard cluster peers\"";

constexpr const char* kWhoJoins =
    "A server that joins has that name as its node, bootstrap = false, empty data directories, and "
    "a certificate of this cluster's CA where there is TLS";

/// Waits until the member `id` has the log up to `index`. `why`: a clause when it is known not to
/// follow; what else goes wrong has been reported. It must have had no log: entries
/// of another cluster with the same indexes and terms would pass for ours, and stay.
ExitCode
catch_up(const Target& target, const std::string& id, std::uint64_t index, std::string& why) {
  using Clock = std::chrono::steady_clock;
  const auto give_up = [&](const std::string& clause) {
    const auto sentence = id + " is not known to follow (" + clause + ") and " + kSeePeers;
    return report(target.output, kFailed, sentence);
  };
  const auto begun = Clock::now();
  auto known = begun;
  auto told = begun;
  Clock::duration out_of_step{0};
  for (;; std::this_thread::sleep_for(kLook)) {
    std::optional<Member> member;
    bool leads = false;
    const auto asked = with_any_peers(target, [&](const json::object& peers) {
      member = member_in(peers, id);
      leads = text(peers, "role") == "leader";
      const auto leader = leader_in(peers);
      if (leader.empty() || leader == text(peers, "id")) return kDone;
      return give_up(leader + " leads now: ask there again");
    });
    if (asked != kDone) return asked;
    if (leads && !member) return report(target.output, kFailed, id + " has been removed meanwhile");
    const auto now = Clock::now();
    if (!member || !member->answers) {
      if (now - known < kUnknown) continue;
      return give_up("this server leads no more, or its raft does not say");
    }
    if (member->brought != 0) {
      why = "it was not empty: its log went up to entry " + std::to_string(member->brought);
      return kDone;
    }
    if (member->follows() && member->match >= index) return kDone;
    // A long wait for the answer says nothing of the time in between.
    const auto step = std::min<Clock::duration>(now - std::exchange(known, now), kOutOfStep / 5);
    out_of_step = member->follows() ? Clock::duration{0} : out_of_step + step;
    if (out_of_step > kOutOfStep) {
      why = standing(*member);
      if (member->match != 0) why += "; it has been sent entries, so empty it again";
      return kDone;
    }
    if (now - begun > kCatchingUp) return give_up("it does not catch up; ask again later");
    if (now - told < kTell || target.output != Output::Text) continue;
    told = now;
    const auto has = member->match == 0 ? "no entries yet: it may be taking a snapshot"
                                        : std::to_string(std::min(member->match, index)) + " of " +
                                              std::to_string(index) + " entries";
    std::fprintf(stderr, "%s has %s\n", id.c_str(), has.c_str());
  }
}

/// A voter that does not follow may take the majority away, and with it the means to remove it. Who
/// is to have no vote is not waited for beyond its first entries, or its snapshot.
ExitCode try_without_vote(const Target& target, const ClusterOrder& order, bool is_member) {
  std::string why;
  const auto code = with_answer(target, to_add(order, false), [&](const json::object& added) {
    const auto index = order.nonvoter ? 1 : added.at("index").to_number<std::uint64_t>();
    return catch_up(target, order.id, index, why);
  });
  if (why.empty()) return code;
  const auto refuse = [&](const json::object& removed) {
    return report(
        target.output,
        kFailed,
        order.id + " is not known to follow (" + why + ") and " +
            (removed.empty() ? kSeePeers : "has not been added") + ". " + kWhoJoins);
  };
  if (is_member) return refuse({});
  return with_any_answer(
      target, {{"command", "cluster.remove"}, {"id", order.id}}, kOutOfStep, refuse);
}

/// Why the leader of `members` cannot hand over to `id`, or to anybody if that is empty.
std::string no_successor(const std::vector<Member>& members, const std::string& id) {
  const auto could = [](const Member& member) { return member.voter && !member.leader; };
  if (id.empty()) return std::ranges::any_of(members, could) ? "" : "there is no other voter";
  const auto named = std::ranges::find(members, id, &Member::id);
  if (named == members.end())
    return "no server is called " + id + ": see \"switchyard cluster peers\"";
  if (named->leader) return id + " leads already";
  return named->voter ? "" : id + " has no vote: \"switchyard cluster add\" gives it one";
}

/// Who leads, as soon as the server of `target` has heard of somebody; empty when it does not in
/// time.
std::string next_leader(const Target& target) {
  constexpr std::chrono::seconds kElection{15};
  const auto deadline = std::chrono::steady_clock::now() + kElection;
  std::string leader;
  const auto look = [&leader](const json::object& peers) {
    leader = leader_in(peers);
    return kDone;
  };
  while (with_any_peers(target, look) == kDone && leader.empty() &&
         std::chrono::steady_clock::now() < deadline)
    std::this_thread::sleep_for(kLook);
  return leader;
}

/// Raft is done with a transfer once an election has begun, whoever wins it.
ExitCode transfer(const Target& target, const std::string& from, const std::string& to) {
  return with_answer(
      target, {{"command", "cluster.transfer"}, {"id", to}}, [&](json::object answer) {
        const auto leader = next_leader(target);
        if (leader.empty() || leader == from || (!to.empty() && leader != to)) {
          return report(
              target.output,
              kFailed,
              (to.empty() ? "no other server has" : to + " has not") +
                  " taken over, or not for long, and " +
                  (leader.empty() ? "nobody is known to lead" : leader + " leads") +
                  ": see \"switchyard cluster peers\", and the logs of the others");
        }
        answer["leader"] = leader;
        target.output == Output::Json ? print(answer) : print(leader + " leads\n");
        return kDone;
      });
}

} // namespace

ExitCode cluster_peers(const Target& target) {
  return with_peers(target, [&](const json::object& answer) {
    if (target.output == Output::Json) {
      print(answer);
    } else {
      print(peers_text(answer));
    }
    return kDone;
  });
}

ExitCode cluster_add(const Target& target, const ClusterOrder& order) {
  const auto add = [&] {
    const auto* done = order.nonvoter ? " is a member without a vote" : " is a member";
    return carry_out(target, to_add(order, !order.nonvoter), order.id + done);
  };
  if (order.yes || !is_target_for_others(order.address)) return add(); // which says so
  return with_peers(target, [&](const json::object& peers) {
    const auto known = member_in(peers, order.id);
    if (known && known->address != order.address) {
      return report(
          target.output,
          kFailed,
          order.id + " is at " + known->address +
              ". Give another server a name of its own; if this one has moved, say --yes");
    }
    if (!order.nonvoter && known && known->voter && !known->follows()) {
      return report(
          target.output,
          kFailed,
          order.id + " is a member already and does not follow (" + standing(*known) +
              "), which adding does not mend. If it has lost its data, remove it first. " +
              kWhoJoins);
    }
    if ((known && (order.nonvoter || known->voter)) || text(peers, "role") != "leader")
      return add();
    if (known && known->brought != 0) { // which the leader remembers, whatever has become of it
      return report(
          target.output,
          kFailed,
          order.id +
              " gets no vote: it was not empty when it was added. Remove it, empty it, and "
              "add it again. " +
              kWhoJoins);
    }
    if (!is_reachable(order.address)) {
      if (order.nonvoter) return add();
      return report(
          target.output,
          kFailed,
          "nobody answers at " + order.address +
              ": a vote counts although its server is not there, and the cluster may stand still "
              "for want of it. Start the server first, or add it with --nonvoter, or with --yes");
    }
    const auto tried = try_without_vote(target, order, known.has_value());
    return tried == kDone ? add() : tried;
  });
}

ExitCode cluster_transfer(const Target& target, const ClusterOrder& order) {
  return with_peers(target, [&](const json::object& peers) {
    const auto leads = text(peers, "role") == "leader"; // else the call says who does
    const auto unfit = leads ? no_successor(members_in(peers), order.id) : std::string{};
    if (!unfit.empty()) return report(target.output, kFailed, unfit);
    return transfer(target, text(peers, "id"), order.id);
  });
}

ExitCode cluster_snapshot(const Target& target) {
  return carry_out(
      target, {{"command", "cluster.snapshot"}}, "a snapshot of this server is durable");
}

ExitCode cluster_remove(const Target& target, const ClusterOrder& order) {
  ExitCode code = kDone;
  const auto warning =
      "This takes " + order.id +
      " out of the cluster. With fewer voters the cluster bears fewer failures: of 3 one may fail, "
      "of 2 none. The server itself goes on running, and must be emptied, and have bootstrap = "
      "false, before it joins again.";
  if (!meant(target.output, order.yes, warning, code)) return code;
  return with_peers(target, [&](const json::object& peers) {
    const auto leads = text(peers, "role") == "leader"; // else the call says who does
    const auto lost = leads ? lost_without(members_in(peers), order.id) : std::string{};
    if (!lost.empty()) return report(target.output, kFailed, lost);
    return carry_out(
        target,
        {{"command", "cluster.remove"}, {"id", order.id}},
        order.id + " is no member any more");
  });
}

ExitCode cluster_bootstrap(const Target& target, const ClusterOrder& order) {
  json::array servers;
  for (const auto& founder : order.founders) {
    const auto equals = founder.find('=');
    if (equals == std::string::npos || equals == 0 || equals + 1 == founder.size()) {
      return report(target.output, kUsage, "a server is NODE=IP:PORT, not \"" + founder + "\"");
    }
    servers.push_back(
        json::object{{"id", founder.substr(0, equals)}, {"address", founder.substr(equals + 1)}});
  }
  ExitCode code = kDone;
  const std::string warning =
      "This begins a new cluster on this server. Do it once, and never on a server that is to join "
      "one that exists: two clusters cannot be made one.";
  if (!meant(target.output, order.yes, warning, code)) return code;
  return carry_out(
      target,
      {{"command", "cluster.bootstrap"}, {"servers", std::move(servers)}},
      "the cluster has begun");
}

ExitCode cluster_recover(const Target& target, const ClusterOrder& order) {
  ExitCode code = kDone;
  const std::string warning =
      "This makes this server the only member of its cluster. What had not reached it is lost, "
      "even if it was acknowledged; what was not certain yet becomes so. If another server of "
      "the old cluster still runs, there are two clusters then. Choose the server whose log goes "
      "furthest (\"last\" in \"switchyard cluster peers\") before anything is emptied, and stop "
      "the others. Only once this one serves, empty them, start them with bootstrap = false, and "
      "add them to it.";
  if (!meant(target.output, order.yes, warning, code)) return code;
  return carry_out(
      target, {{"command", "cluster.recover"}}, "this server is the only member of its cluster");
}

} // namespace switchyard::host
