#pragma once

#include <plugins/peering/server.hpp>
#include <plugins/peering/sessions.hpp>

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

namespace switchyard::peering {

/// What the leader does on its own: connects to the clusters that it dials, ends what has been
/// deleted, and removes what came from there. Its thread is the server's.
class Upkeep {
public:
  /// Both outlive this.
  Upkeep(Server& server, Sessions& sessions) : server_{server}, sessions_{sessions} {}

  /// Peerings, or who leads, may be others than before. Any thread.
  void look_soon();

  /// Ends every stream, also if this server leads again by then: an import that was given up
  /// meanwhile comes again only on a new one. Any thread.
  void resign_soon();

  /// Ends every stream, and begins none until begin() is called, perhaps again.
  void leave();

  void begin();

  /// Whether something is removed that came from there before: no stream may bring anything new.
  [[nodiscard]] bool cleans(const std::string& id) const { return cleaning_.contains(id); }

  /// Whether this generation has lately removed the record of a peering that was deleted here.
  [[nodiscard]] bool has_deleted(const std::string& id) const;

  /// The stream of a peering, which was entered, has ended so. False: the other side has deleted
  /// it, and that could not be written.
  [[nodiscard]] Task<bool>
  ended(std::string id, const Session& session, peerstream::Exchange::End end);

private:
  struct Dialled {
    std::string secret;            ///< that is shown
    std::shared_ptr<Signal> pause; ///< ends the one before the next attempt
  };

  void resign();
  void look();
  void wake_all();
  void look_at(const messages::Peering& peering);
  [[nodiscard]] std::string secret_of(const std::optional<messages::Peering>& peering) const;
  [[nodiscard]] bool has_new_secret(const std::string& id) const;
  [[nodiscard]] std::optional<std::uint64_t> written(const std::string& id) const;
  Task<> dial(std::string id);
  Task<> stay_connected(std::string id);
  Task<std::int32_t>
  converse(messages::Peering peering, std::string secret, std::string address, bool& heard);
  Task<> say_deleted(messages::Peering peering, std::string secret);
  Task<> clean_up(messages::Peering peering);
  Task<Outcome> remove(const messages::Peering& peering);

  /// Waits for the time, or less when this server stops to lead, or `signal` is given.
  Task<> wait(std::shared_ptr<Signal> signal, std::chrono::nanoseconds time);

  Server& server_;
  Sessions& sessions_;
  std::map<std::string, Dialled> dialled_;              ///< by the ids of their peerings
  std::set<std::string> cleaning_;                      ///< ids of ended ones whose remains go
  std::map<std::string, messages::PeeringState> clean_; ///< the same, and whose remains have gone
  std::map<std::string, std::weak_ptr<GrpcChannel>> saying_; ///< that it was deleted, by its id
  std::deque<std::string> deleted_;                          ///< ids, the latest last
  std::uint64_t restores_ = 0; ///< of the catalog, of whose state that is known
  std::set<std::shared_ptr<Signal>> waiting_;
  Workers::Alarm again_; ///< looks once more
};

} // namespace switchyard::peering
