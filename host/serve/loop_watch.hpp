#pragma once

#include <host/crash/loaded_code.hpp>

#include <boost/asio/io_context.hpp>
#include <spdlog/fwd.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace switchyard::host {

/// A loop that has no turns, so that whoever is on it waits.
struct StuckLoop {
  std::uint32_t loop = 0;
  std::chrono::milliseconds time{}; ///< at least
  std::string plugin;               ///< that the host has called there; empty: none
  std::string function;             ///< of that call, as Boundary has it
  std::optional<CodePlace> place{}; ///< to which it had got, in that plugin or through it

  /// The plugin to look at first; empty: none.
  [[nodiscard]] std::string suspect() const { return place ? place->plugin.data() : plugin; }
};

/// "loop 1 has had no turn for 10 s: it is kept by plugin x (serve()), and is in
/// plugin y generation 2 at offset 0x11f4"
[[nodiscard]] std::string to_string(const StuckLoop& stuck);

/// Finds out which loops are stuck, by asking each for a turn. The first look after that
/// counts as one interval, however late it is, so that a process that was stopped as a whole finds
/// none that was not behind already. One thread, which is no loop's, and the one that ends plugins:
/// it reads their names. Not after a loop has ended.
class LoopWatch {
public:
  /// How often look() is called.
  static constexpr std::chrono::seconds kInterval{1};

  explicit LoopWatch(std::shared_ptr<spdlog::logger> log);

  /// The next loop, before anything else is posted to it.
  void add(boost::asio::io_context::executor_type loop);

  /// Logs the loops that have now had no turn for `limit`, and those that go on after that.
  void look(std::chrono::milliseconds limit, std::chrono::steady_clock::time_point now);

  /// Those that look() has found, and that have had no turn since.
  [[nodiscard]] std::vector<StuckLoop> stuck() const;

  /// Where `loop` is, for who has waited `time` for it in vain. It is interrupted: see sample().
  [[nodiscard]] StuckLoop describe(std::uint32_t loop, std::chrono::milliseconds time) const;

  /// A loop that has been waited for in vain for `limit`, and is in a call of `plugin` by the host
  /// or in its code. The address tells its `generation` from others: that of
  /// InstanceServices::plugin.
  [[nodiscard]] std::optional<StuckLoop>
  blocked_by(const char* plugin, std::uint32_t generation, std::chrono::milliseconds limit) const;

  /// Asks all for a turn, and waits for the first that has one, until `deadline`.
  [[nodiscard]] std::optional<std::uint32_t>
  first_to_turn(std::chrono::steady_clock::time_point deadline) const;

private:
  struct Watched;
  static void ask(const std::shared_ptr<Watched>& watched);

  std::shared_ptr<spdlog::logger> log_;
  std::vector<std::shared_ptr<Watched>> loops_;
  std::optional<std::chrono::steady_clock::time_point> looked_; ///< last
};

} // namespace switchyard::host
