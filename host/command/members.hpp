#pragma once

#include <host/command/commands.hpp>

#include <boost/json/object.hpp>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace switchyard::host {

/// A server of the cluster, as the one that is asked sees it.
struct Member {
  std::string id;
  std::string address;
  bool voter = false;
  bool leader = false;

  // Only a leader knows these, of the others.
  std::optional<bool> answers;
  std::uint64_t match = 0;   ///< the last entry that it is known to have
  std::string trouble;       ///< why it takes no entries; empty: it does, or nothing is known
  std::uint64_t brought = 0; ///< the end of the log that it had when this leader added it

  /// True also where nothing is known.
  [[nodiscard]] bool follows() const { return answers.value_or(true) && trouble.empty(); }
};

using ShowPeers = std::function<ExitCode(const boost::json::object& peers)>;

/// Gives `show` the answer to `cluster.peers`, in which a leader's servers have what
/// `raft.followers` says of them too. As with_answer().
[[nodiscard]] ExitCode with_peers(const Target& target, const ShowPeers& show);

/// The same as with_any_answer(): raft may be swapped just now.
[[nodiscard]] ExitCode with_any_peers(const Target& target, const ShowPeers& show);

[[nodiscard]] std::vector<Member> members_in(const boost::json::object& peers);
[[nodiscard]] std::optional<Member>
member_in(const boost::json::object& peers, std::string_view id);

/// Why those of a leader's `members` who are left without `id` could commit nothing, not even that,
/// or why it is not known; empty: they could.
[[nodiscard]] std::string lost_without(const std::vector<Member>& members, std::string_view id);

} // namespace switchyard::host
