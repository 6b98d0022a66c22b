#pragma once

#include <host/control/reply.hpp>
#include <host/plugin/refusal.hpp>
#include <host/swap/admission.hpp>
#include <host/swap/canary_terms.hpp>
#include <host/swap/surroundings.hpp>
#include <host/swap/swap.hpp>

#include <boost/json/object.hpp>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace switchyard::host {

/// Every swap of a server: each a transaction that ends with the new generation, or with the old
/// one and a sentence that says why. One thread: that of the context. A step blocks it, for as long
/// as the limits allow; between the steps other requests are answered. Shapes:
/// host/control/README.md.
class Swaps {
public:
  explicit Swaps(SwapSurroundings surroundings) : around_{std::move(surroundings)} {}

  Swaps(const Swaps&) = delete;
  Swaps& operator=(const Swaps&) = delete;

  /// Begins to replace plugin `name` by what `library` holds (as in plugins.toml; empty: what is
  /// said there). The reply says each phase that has passed, and is answered at the flip, or as
  /// soon as it fails. With `canary` the flip waits for that.
  [[nodiscard]] ControlReply
  swap(const std::string& name, const std::string& library, std::optional<CanaryTerms> canary = {});

  /// What swap() would do, as far as it can be known without running the new one in this process.
  [[nodiscard]] ControlReply
  plan(const std::string& name, const std::string& library, bool canary = false);

  /// Ends the canary or the window of the last swap with the generation before. When that is over,
  /// or was of a restart: begins a swap to the version before, unless the server has just taken one
  /// back itself.
  [[nodiscard]] ControlReply take_back(const std::string& name);

  /// Ends its canary, and does nothing else: that may have ended by itself a moment ago.
  [[nodiscard]] ControlReply call_off(const std::string& name);

  /// The swap that is under way, or else how the last one ended; empty when there was none.
  [[nodiscard]] boost::json::object last(std::string_view name) const;

  // For a transaction of another kind over the same plugins:

  /// Why plugin `name` cannot be replaced now, under `limits`. Whoever would be restarted with it
  /// is to be asked about too.
  [[nodiscard]] std::optional<Refusal>
  not_now(std::string_view name, const SwapConfig& limits) const;

  /// A sentence while a swap is under way or in its window.
  [[nodiscard]] std::optional<std::string> open() const;

  /// While it is held no swap begins.
  void hold(bool held) noexcept;

  /// Restarts those that want it so, from the next turn of the context on. `provider` has just been
  /// replaced, and the generation before is still warm. One that cannot be is said in the log.
  void restart_users(const Generations& provider);

  /// The plugin is no more.
  void forget(const Generations& plugin);

  /// The server stops: the restarts for a provider in its window are seen through, with `stepped`
  /// after each of their steps. Whatever else has not been flipped is given up, and whoever leaves
  /// is left to the server.
  void end(const std::function<void()>& stepped = {});

private:
  ControlReply go_back(const Generations& plugin);
  [[nodiscard]] std::shared_ptr<Swap> awaited_restart() const;
  [[nodiscard]] std::shared_ptr<Swap> swap_of(const Generations* plugin) const;

  [[nodiscard]] SwapStanding standing(const Generations& plugin) const;
  [[nodiscard]] std::optional<Refusal>
  not_now(const Generations& plugin, const SwapConfig& limits) const;
  [[nodiscard]] std::vector<SwapStanding> related(const Generations& plugin) const;
  [[nodiscard]] std::optional<Refusal> no_restart_now(const Generations& provider) const;
  [[nodiscard]] std::optional<Refusal> no_swap_now(const Generations& plugin) const;
  [[nodiscard]] std::optional<Refusal> not_this_one_now(const Generations& plugin) const;

  std::shared_ptr<Swap> begin(
      Generations& plugin,
      PluginOrigin origin,
      std::optional<CanaryTerms> canary,
      std::vector<WhenRefused> failed);
  void
  restart_users(const Generations& provider, const Instance* before, const WhenRefused& failed);
  void depart(Generations& plugin, Instance& generation);
  void note_end(const Generations& plugin, boost::json::object outcome, std::uint32_t generation);
  void note_forced(const Generations& plugin, const Instance& generation);

  const SwapSurroundings around_;
  std::map<const Generations*, std::shared_ptr<Swap>> current_;
  std::map<const Generations*, boost::json::object> outcomes_;
  bool held_ = false;                                                  ///< by a reload
  std::shared_ptr<const int> wanted_ = std::make_shared<const int>(0); ///< null: the server ends
};

} // namespace switchyard::host
