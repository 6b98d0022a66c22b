#include <host/crash/boundary.hpp>
#include <host/crash/sample.hpp>
#include <host/plugin/control_call.hpp>
#include <host/serve/loop_watch.hpp>

#include <boost/asio/post.hpp>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <atomic>
#include <future>
#include <unistd.h>
#include <utility>

namespace switchyard::host {

namespace net = boost::asio;
using std::chrono::milliseconds;

std::string to_string(const StuckLoop& stuck) {
  auto text = fmt::format("loop {} has had no turn for {}", stuck.loop, duration_text(stuck.time));
  if (!stuck.plugin.empty())
    text += ": it is kept by plugin " + stuck.plugin + " (" + stuck.function + ')';
  if (stuck.place) text += ", and is in " + to_string(*stuck.place);
  return stuck.suspect().empty() ? text + ", and is in no call of a plugin" : text;
}

/// The loop writes what is atomic, and the rest is the watch's.
struct LoopWatch::Watched {
  explicit Watched(net::io_context::executor_type of) : loop{std::move(of)} {}

  const net::io_context::executor_type loop;
  std::atomic<const Boundary*> boundary{nullptr}; ///< of its thread, from its first turn on
  std::atomic<pid_t> thread{0};                   ///< known with that
  std::atomic<bool> asked{false};                 ///< and has not had the turn
  milliseconds waited{0};                         ///< for that
  std::optional<StuckLoop> found;                 ///< and logged
};

LoopWatch::LoopWatch(std::shared_ptr<spdlog::logger> log) : log_{std::move(log)} {}

void LoopWatch::add(net::io_context::executor_type loop) {
  ask(loops_.emplace_back(std::make_shared<Watched>(std::move(loop))));
}

void LoopWatch::ask(const std::shared_ptr<Watched>& watched) {
  watched->waited = {};
  watched->asked = true;
  net::post(watched->loop, [watched] {
    watched->thread = ::gettid();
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
      if (std::exchange(watched.found, std::nullopt))
        log_->warn("loop {} goes on after {}", index, duration_text(watched.waited));
      ask(loops_[index]);
      continue;
    }
    const auto counts = watched.waited == milliseconds{0} ? kInterval : watched.waited + gap;
    watched.waited += gap;
    if (watched.found) watched.found->time = watched.waited;
    if (counts < limit || watched.found) continue;
    watched.found = describe(index, watched.waited);
    log_->error(
        "{}; its connections wait, new ones too: unless it goes on, restart the server",
        to_string(*watched.found));
  }
}

std::vector<StuckLoop> LoopWatch::stuck() const {
  std::vector<StuckLoop> all;
  for (const auto& watched : loops_) {
    if (watched->found && watched->asked) all.push_back(*watched->found);
  }
  return all;
}

StuckLoop LoopWatch::describe(std::uint32_t loop, milliseconds time) const {
  const auto* boundary = loops_[loop]->boundary.load();
  if (boundary == nullptr) return {loop, time, {}, {}};
  return {
      loop, time, boundary->plugin.load(), boundary->function.load(), sample(loops_[loop]->thread)};
}

std::optional<StuckLoop>
LoopWatch::blocked_by(const char* plugin, std::uint32_t generation, milliseconds limit) const {
  const auto is_there = [&](const StuckLoop& stuck) {
    if (loops_[stuck.loop]->boundary.load()->plugin == plugin) return true;
    return stuck.place && stuck.suspect() == plugin && stuck.place->generation == generation;
  };
  std::vector<std::pair<std::uint32_t, std::future<void>>> turns;
  for (std::uint32_t index = 0; index < loops_.size(); ++index) {
    const auto& watched = *loops_[index];
    if (watched.boundary == nullptr) continue;
    if (watched.found && watched.asked) {
      if (is_there(*watched.found)) return watched.found;
      continue;
    }
    const auto turn = std::make_shared<std::promise<void>>();
    turns.emplace_back(index, turn->get_future());
    net::post(watched.loop, [turn] { turn->set_value(); });
  }
  const auto deadline = std::chrono::steady_clock::now() + limit;
  for (const auto& [index, turn] : turns) {
    if (turn.wait_until(deadline) != std::future_status::timeout) continue;
    if (auto stuck = describe(index, limit); is_there(stuck)) return stuck;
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
