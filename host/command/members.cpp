#include "members.hpp"

#include "server_answer.hpp"

#include <host/json/member.hpp>

#include <boost/json/array.hpp>

#include <chrono>
#include <utility>

namespace switchyard::host {

namespace json = boost::json;

namespace {

// The answer comes by a loop, which may be stuck: the rest is shown then.
constexpr std::chrono::seconds kPatience{3};

void add_followers(json::object& peers, const json::object& told) {
  auto* servers = peers["servers"].if_array();
  if (servers == nullptr) return;
  for (const auto& follower : list(told, "followers")) {
    for (auto& server : *servers) {
      if (!server.is_object() || !follower.is_object()) continue;
      if (text(server.get_object(), "id") != text(follower.get_object(), "id")) continue;
      server.get_object().insert(follower.get_object().begin(), follower.get_object().end());
    }
  }
}

ShowPeers with_followers(const Target& target, const ShowPeers& show) {
  return [&target, &show](json::object peers) {
    if (text(peers, "role") != "leader") return show(peers);
    const auto told = [&](const json::object& followers) {
      add_followers(peers, followers);
      return show(peers);
    };
    return with_any_answer(target, {{"command", "raft.followers"}}, kPatience, told);
  };
}

Member member_of(const json::object& server) {
  Member member{
      text(server, "id"),
      text(server, "address"),
      holds(server, "voter"),
      holds(server, "leader"),
      {},
      0,
      {},
      0};
  if (server.contains("answers")) member.answers = holds(server, "answers");
  json::error_code none;
  if (const auto* match = server.if_contains("match"))
    member.match = match->to_number<std::uint64_t>(none);
  if (const auto* brought = server.if_contains("brought"))
    member.brought = brought->to_number<std::uint64_t>(none);
  member.trouble = text(server, "trouble");
  return member;
}

} // namespace

ExitCode with_peers(const Target& target, const ShowPeers& show) {
  return with_answer(target, {{"command", "cluster.peers"}}, with_followers(target, show));
}

ExitCode with_any_peers(const Target& target, const ShowPeers& show) {
  return with_any_answer(
      target, {{"command", "cluster.peers"}}, kPatience, with_followers(target, show));
}

std::vector<Member> members_in(const json::object& peers) {
  std::vector<Member> members;
  for (const auto& server : list(peers, "servers")) {
    if (server.is_object()) members.push_back(member_of(server.get_object()));
  }
  return members;
}

std::optional<Member> member_in(const json::object& peers, std::string_view id) {
  for (auto& member : members_in(peers)) {
    if (member.id == id) return std::move(member);
  }
  return std::nullopt;
}

std::string lost_without(const std::vector<Member>& members, std::string_view id) {
  std::size_t voters = 0;
  std::size_t following = 0;
  std::string absent;
  std::string unknown;
  for (const auto& member : members) {
    if (!member.voter || member.id == id) continue;
    ++voters;
    if (!member.leader && !member.answers) {
      unknown = member.id;
    } else if (member.follows()) {
      ++following;
    } else {
      absent += (absent.empty() ? "" : ", ") + member.id;
    }
  }
  if (voters == 0 || 2 * following > voters) return {};
  if (!unknown.empty()) return "raft does not say whether " + unknown + " follows: try again";
  return "without " + std::string{id} + " the cluster would stand still, with " +
         std::to_string(following) + " of " + std::to_string(voters) +
         " voters. First bring back, or remove, who is missing: " + absent;
}

} // namespace switchyard::host
