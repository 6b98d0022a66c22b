#pragma once

#include <switchyard/metrics.hpp>

#include <plugins/peering/session.hpp>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace switchyard::peering {

/// The streams of this server, while it leads, by the id of their peering. Their thread is the
/// server's.
class Sessions {
public:
  /// In init().
  explicit Sessions(const Host& host)
      : failures_{host, "failures_total", "Streams with peers that broke off or never opened"} {}

  /// Null without one, and when it was given up.
  [[nodiscard]] std::shared_ptr<Session> find(const std::string& id) const {
    const auto found = entries_.find(id);
    if (found == entries_.end() || !found->second.session) return nullptr;
    return found->second.session->given_up() ? nullptr : found->second.session;
  }

  [[nodiscard]] std::vector<std::pair<std::string, std::shared_ptr<Session>>> all() const {
    std::vector<std::pair<std::string, std::shared_ptr<Session>>> open;
    for (const auto& [id, entry] : entries_)
      if (entry.session) open.emplace_back(id, entry.session);
    return open;
  }

  /// There is none of that peering.
  void enter(const std::string& id, std::shared_ptr<Session> session) {
    entries_[id].session = std::move(session);
  }

  /// `session` has ended, before or after another one came in its place; with a `failure` the
  /// peering goes on.
  void
  leave(const std::string& id, const Session& session, std::optional<std::string_view> failure) {
    auto& entry = entries_[id];
    if (failure) failures_.add();
    if (entry.session && entry.session.get() != &session) return;
    entry.session = nullptr;
    if (session.status().has_lastreceive()) entry.last = session.status(); // not only dialled
    entry.failed = failure.has_value();
    explain(id, failure.value_or(""));
  }

  /// More is known of the failure with which its last session has ended. The words may be a peer's.
  void explain(const std::string& id, std::string_view failure) {
    const auto found = entries_.find(id);
    if (found == entries_.end()) return;
    auto& why = found->second.why = failure.substr(0, kWhyMax);
    std::ranges::replace_if(
        why, [](char c) { return c < ' ' || c > '~'; }, '?');
  }

  /// What its last session has failed by, in ASCII; empty when this leader has seen no failure.
  [[nodiscard]] std::string why(const std::string& id) const {
    const auto found = entries_.find(id);
    if (found == entries_.end()) return {};
    const auto& session = found->second.session;
    return session && session->given_up() ? Session::kGivenUp : found->second.why;
  }

  /// What was is of no interest any more, but of the peerings with these ids.
  void forget_but(const std::set<std::string>& ids) {
    std::erase_if(entries_, [&](const auto& entry) {
      return entry.second.session == nullptr && !ids.contains(entry.first);
    });
  }

  /// Says in `peering` what its stream does.
  void describe(messages::Peering& peering) const {
    if (!peerstream::is_active(peering)) return;
    const auto found = entries_.find(peering.id());
    if (found == entries_.end()) {
      // Who has dialled says where it is with its first stream: that was with another leader.
      if (peering.state() == messages::PENDING && !peering.remote().datacenter().empty())
        peering.set_state(messages::FAILING);
      return;
    }
    const auto& [session, last, failed, why] = found->second;
    const bool heard = session && session->status().has_lastreceive();
    const bool given_up = session && session->given_up();
    const auto& status = heard ? session->status() : last;
    const bool connected = heard || (session && !dials(peering)); // it has shown its secret
    if (connected && !given_up) {
      peering.set_state(messages::ACTIVE);
    } else if (failed || given_up) {
      peering.set_state(messages::FAILING);
    }
    *peering.mutable_streamstatus() = status;
  }

private:
  static constexpr std::size_t kWhyMax = 400;

  struct Entry {
    std::shared_ptr<Session> session = nullptr; ///< while it is open
    messages::StreamStatus last = {};           ///< of the last one over which something came
    bool failed = false;
    std::string why = {};
  };

  std::map<std::string, Entry> entries_;
  const Counter failures_;
};

} // namespace switchyard::peering
