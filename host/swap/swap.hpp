#pragma once

#include <host/control/reply.hpp>
#include <host/plugin/instance.hpp>
#include <host/swap/canary.hpp>
#include <host/swap/course.hpp>
#include <host/swap/flip.hpp>
#include <host/swap/hand_over.hpp>
#include <host/swap/probation.hpp>
#include <host/swap/surroundings.hpp>

#include <boost/asio/steady_timer.hpp>
#include <boost/json/object.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace switchyard::host {

using WhenRefused = std::function<void(const Refusal& why)>;

/// What one swap leaves to whoever knows them all (swaps.hpp).
struct OtherSwaps {
  /// What forbids it, of what is known once its candidate is verified.
  std::function<std::optional<Refusal>()> in_the_way;

  /// Restarts the users that want it so, also those that have used only the generation `before`.
  std::function<void(const Instance* before, const WhenRefused& failed)> restart_users;

  /// Sees a generation of the plugin out: departure.hpp.
  std::function<void(Instance& generation)> depart;

  /// It is over. `outcome` as Swaps::last() tells it; `generation` is the new one's number.
  std::function<void(boost::json::object outcome, std::uint32_t generation)> ended;
};

/// One swap of one plugin, through the phases of course.hpp: each is a step of the main thread.
/// Owned by a shared_ptr; whoever makes something happen() to it holds one meanwhile.
class Swap : public std::enable_shared_from_this<Swap> {
public:
  /// `failed` is not empty for a user that is restarted: each of them is told when it is refused,
  /// before the flip or after. `around` and `plugin` outlive it.
  Swap(
      const SwapSurroundings& around,
      OtherSwaps others,
      Generations& plugin,
      PluginOrigin origin,
      std::optional<CanaryTerms> canary,
      std::vector<WhenRefused> failed);

  [[nodiscard]] SwapPhase phase() const noexcept { return phase_; }

  /// Of the new generation, once it is verified.
  [[nodiscard]] std::uint32_t generation() const noexcept { return generation_; }

  [[nodiscard]] bool in_canary() const noexcept { return canary_ && phase_ == SwapPhase::Canary; }

  [[nodiscard]] bool in_window() const noexcept { return phase_ == SwapPhase::Window; }

  /// It is of a user, for the same bytes, because a provider has changed.
  [[nodiscard]] bool restarts() const noexcept { return restarts_; }

  [[nodiscard]] const ControlReply& reply() const noexcept { return reply_; }

  /// Who is told when it is refused: one for each provider that wants the plugin restarted.
  [[nodiscard]] std::vector<WhenRefused>& failed() noexcept { return failed_; }

  /// The operator goes back with it, for good: it has no window. Before its first step.
  void be_rollback() noexcept { rollback_ = true; }

  /// Takes its next step now, up to the flip: for a server that ends, where none that is posted
  /// runs.
  void step();

  /// Its next step comes once those who wait at the control socket have been answered.
  void post_step();

  /// `why` of a refusal, or of the wish to take it back.
  void happen(SwapEvent event, const Refusal& why = {});

  /// Before its window is cut short: takes it back for what has happened since the last look.
  void look_once_more();

  /// Ends its canary or its window with the generation before. The answer for who has asked.
  [[nodiscard]] boost::json::object take_back();

private:
  using Clock = std::chrono::steady_clock;

  OrRefusal<void> perform();
  OrRefusal<void> flip();
  [[nodiscard]] boost::json::object line_of(std::string_view phase) const;
  void passed_one(SwapPhase phase);
  void open_canary();
  void report_canary();
  void open_window();
  void watch(Clock::time_point over, Clock::duration interval);
  void look(bool last);
  void fail(SwapEvent event, const Refusal& why);
  void flip_back();
  bool keeps(Instance& unwanted, bool followed);
  [[nodiscard]] std::string left_for_the_next_start(const Refusal& why) const;
  void end(const Refusal& why);

  const SwapSurroundings& around_;
  const OtherSwaps others_;
  Generations& plugin_;
  const PluginOrigin origin_;
  std::vector<WhenRefused> failed_;
  const bool restarts_ = !failed_.empty();
  const ControlReply reply_;
  SwapPhase phase_ = SwapPhase::Verify;
  std::uint32_t generation_ = 0;
  std::string version_;
  Clock::time_point begun_ = Clock::now(); ///< the phase
  HandOver hand_over_{plugin_};
  bool tried_ = false; ///< its code has been run
  bool exclusive_ = false;
  bool rollback_ = false;
  std::chrono::microseconds pause_{0}; ///< in which nobody served
  std::optional<Canary> canary_;
  Clock::duration::rep reported_ = 0; ///< parts of its time
  Probation probation_{around_, plugin_};
  Flipped flipped_;
  bool judged_ = false;               ///< by its clients: as a canary, or in its window
  bool has_window_ = false;           ///< else it is recorded as committed from the flip on
  std::optional<std::string> losses_; ///< that the flip has brought
  std::string verdict_;               ///< against the new one, that could not be carried out
  boost::asio::steady_timer timer_{*around_.context};
};

} // namespace switchyard::host
