#pragma once

#include <host/plugin/generations.hpp>
#include <host/plugin/handed_over.hpp>
#include <host/plugin/refusal.hpp>

#include <chrono>
#include <memory>
#include <optional>

namespace switchyard::host {

/// The hand-over of an exclusive plugin from the generation that serves to the candidate, and back.
/// Nobody serves from the begin of forward() until the flip, or the end of back(): connections that
/// come meanwhile are held until the loops follow that flip, or that end. The main thread's.
class HandOver {
public:
  using Clock = std::chrono::steady_clock;

  explicit HandOver(Generations& plugin) noexcept : plugin_{plugin} {}

  /// Whether this is how `plugin` is swapped: its serving generation or its candidate is exclusive.
  [[nodiscard]] static bool needed(const Generations& plugin);

  /// Whether the candidate can go on from what the one that serves writes.
  [[nodiscard]] static OrRefusal<void> possible(const Generations& plugin);

  /// Whether the one that serves cannot go on from what the candidate writes: a failure after
  /// forward() has it read from disk, and there is no swap back.
  [[nodiscard]] static bool one_way(const Generations& plugin);

  /// The same of any two, also once `before` has let go.
  [[nodiscard]] static bool one_way(const Instance& before, const Instance& after);

  /// The old one lets go, the new one goes on. On failure back() is next.
  [[nodiscard]] OrRefusal<void> forward();

  /// For how long nobody has served.
  [[nodiscard]] Clock::duration pause() const;

  /// Whether that is not too long.
  [[nodiscard]] OrRefusal<void> in_time(std::chrono::milliseconds limit) const;

  /// The old one goes on: from what the new one gives back, or from what it has written itself, or
  /// from what it finds. Discards the candidate. When the old one has not let go it serves on; a
  /// refusal if it hung in that.
  [[nodiscard]] OrRefusal<void> back();

private:
  [[nodiscard]] std::shared_ptr<const HandedOver> given_back();
  [[nodiscard]] OrRefusal<void> let_old_go_on();

  Generations& plugin_;
  std::shared_ptr<const HandedOver> state_; ///< what the old one has written; null: it goes on
  bool taken_ = false;                      ///< the new one has it
  std::optional<Refusal> lost_;             ///< the old one hung while it let go
  std::optional<Clock::time_point> begun_;  ///< when the old one was asked to let go
};

} // namespace switchyard::host
