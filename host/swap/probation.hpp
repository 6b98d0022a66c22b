#pragma once

#include <host/plugin/refusal.hpp>
#include <host/services/account.hpp>
#include <host/swap/surroundings.hpp>

#include <chrono>
#include <string>

namespace switchyard::host {

class Canary;
class Generations;
class Instance;

/// How the process of `generation` has last ended; empty: none has, or it is not isolated.
[[nodiscard]] std::string last_end(const Instance& generation);

/// Watches a new generation that has clients and can still be taken back: as a canary, and in its
/// rollback window. Says what it finds and acts on nothing. The main thread's.
class Probation {
public:
  using Clock = std::chrono::steady_clock;

  /// Both outlive this.
  Probation(const SwapSurroundings& around, Generations& plugin) noexcept
      : around_{around}, plugin_{plugin} {}

  /// The candidate has got its share of the new connections.
  void begin_canary();

  /// The candidate is flipped next. Connections that it has ended as a canary are not judged again.
  void begin_window();

  /// When the last of the two was called.
  [[nodiscard]] Clock::time_point begun() const noexcept { return begun_; }

  /// Whether the candidate is well, by what it says and by what becomes of its loops and
  /// connections. At its `last` look, however few of these it has had.
  [[nodiscard]] OrRefusal<void> judge_canary(const Canary& canary, bool last);

  /// The same of the generation that serves since the flip, and by its calls too.
  [[nodiscard]] OrRefusal<void> judge_window();

  /// It has not returned from health().
  [[nodiscard]] bool hung() const noexcept { return hung_; }

private:
  OrRefusal<void> judge_health(Instance& fresh, const char* since);
  [[nodiscard]] Refusal too_many(
      const Instance& fresh, const Account& account, const char* what, const char* since) const;
  [[nodiscard]] std::string elapsed() const;

  const SwapSurroundings& around_;
  Generations& plugin_;
  Clock::time_point begun_;
  Account as_canary_; ///< what the window does not judge again
  bool hung_ = false;
};

} // namespace switchyard::host
