#include <host/crash/boundary.hpp>
#include <host/plugin/control_call.hpp>
#include <host/serve/loop_watch.hpp>

#include <boost/asio/post.hpp>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <atomic>
#include <future>
#include <utility>

namespace switchyard::host {

namespace net = boost::asio;
using std::chrono::milliseconds;

std::string to_string(const StuckLoop& stuck) {
  const auto text =
      "loop " + std::to_string(stuck.loop) + " did nothing for " + duration_text(stuck.time);
  if (stuck.plugin.empty()) return text + ", and is in no call of a plugin";
  return text + ": a call of plugin " + stuck.plugin + " does not return (" + stuck.function + ')';
}

/// The loop writes what is atomic, and the rest is the watch's.
struct LoopWatch::Watched {
  explicit Watched(net::io_context::executor_type of) : loop{std::move(of)} {}

  const net::io_context::executor_type loop;
  std::atomic<const Boundary*> boundary{nullptr}; ///< of its thread, from its first turn on
  std::atomic<bool> asked{false};                 ///< and has not had the turn
  milliseconds waited{0};                         ///< for that
  bool found = false;                             ///< stuck, and logged
};

LoopWatch::LoopWatch(std::shared_ptr<spdlog::logger> log) : log_{std::move(log)} {}

void LoopWatch::add(net::io_context::executor_type loop) {
  ask(loops_.emplace_back(std::make_shared<Watched>(std::move(loop))));
}

void LoopWatch::ask(const std::shared_ptr<Watched>& watched) {
  watched->waited = {};
  watched->asked = true;
  net::post(watched->loop, [watched] {
    watched->boundary = &current_boundary;
    watched->asked = false;
  });
}

void LoopWatch::look(milliseconds limit, std::chrono::steady_clock::time_point now) {
  // Looks are late while this thread waits in a swap, likely for the very loop that is stuck.
  const auto before = std::exchange(looked_, now).value_or(now);
  const auto gap = std::max(kInterval, std::chrono::floor<std::chrono::seconds>(now - before));
  for (std::uint32_t index = 0; index < loops_.size(); ++index) {
    auto& watched = *loops_[index];
    if (!watched.asked) {
      if (std::exchange(watched.found, false))
        log_->warn("loop {} goes on after {}", index, duration_text(watched.waited));
      ask(loops_[index]);
      continue;
    }
    const auto counts = watched.waited == milliseconds{0} ? kInterval : watched.waited + gap;
    watched.waited += gap;
    if (counts < limit || std::exchange(watched.found, true)) continue;
    log_->error(
        "{}; its connections wait, new ones too: unless it goes on, restart the server",
        to_string(describe(index, watched.waited)));
  }
}

std::vector<StuckLoop> LoopWatch::stuck() const {
  std::vector<StuckLoop> all;
  for (std::uint32_t index = 0; index < loops_.size(); ++index) {
    const auto& watched = *loops_[index];
    if (watched.found && watched.asked) all.push_back(describe(index, watched.waited));
  }
  return all;
}

StuckLoop LoopWatch::describe(std::uint32_t loop, milliseconds time) const {
  const auto* boundary = loops_[loop]->boundary.load();
  if (boundary == nullptr) return {loop, time, {}, {}};
  return {loop, time, boundary->plugin.load(), boundary->function.load()};
}

std::optional<StuckLoop> LoopWatch::blocked_by(const char* plugin, milliseconds limit) const {
  for (std::uint32_t index = 0; index < loops_.size(); ++index) {
    const auto* boundary = loops_[index]->boundary.load();
    if (boundary == nullptr || boundary->plugin != plugin) continue;
    const auto turn = std::make_shared<std::promise<void>>();
    const auto had = turn->get_future();
    net::post(loops_[index]->loop, [turn] { turn->set_value(); });
    if (had.wait_for(limit) == std::future_status::timeout && boundary->plugin == plugin)
      return describe(index, limit);
  }
  return std::nullopt;
}

std::optional<std::uint32_t>
LoopWatch::first_to_turn(std::chrono::steady_clock::time_point deadline) const {
  struct Race {
    std::atomic<bool> over{false};
    std::promise<std::uint32_t> winner;
  };

  const auto race = std::make_shared<Race>();
  auto winner = race->winner.get_future();
  for (std::uint32_t index = 0; index < loops_.size(); ++index) {
    net::post(loops_[index]->loop, [race, index] {
      if (!race->over.exchange(true)) race->winner.set_value(index);
    });
  }
  if (winner.wait_until(deadline) == std::future_status::timeout) return std::nullopt;
  return winner.get();
}

} // namespace switchyard::host
