#include <host/plugin/generations.hpp>
#include <host/swap/canary.hpp>
#include <host/swap/judgement.hpp>
#include <host/swap/probation.hpp>

#include <algorithm>
#include <cstdint>

namespace switchyard::host {
namespace {

using enum RefusalCode;

constexpr const char* kSinceCanary = "the start of its canary";
constexpr const char* kSinceFlip = "the flip";

} // namespace

std::string last_end(const Instance& generation) {
  const auto process = generation.isolated();
  return process ? process->last_end : std::string{};
}

void Probation::begin_canary() {
  begun_ = Clock::now();
}

void Probation::begin_window() {
  begun_ = Clock::now();
  as_canary_ = account_of(*plugin_.candidate());
  // Those that are still open can fail in the window, and count there.
  const auto& services = plugin_.candidate()->services();
  const std::uint64_t all = services.connections;
  const auto open = all - std::min<std::uint64_t>(all, services.own_connections);
  as_canary_.taken -= std::min(as_canary_.taken, open);
}

OrRefusal<void> Probation::judge_canary(const Canary& canary, bool last) {
  auto& fresh = *plugin_.candidate();
  if (auto well = judge_health(fresh, kSinceCanary); !well) return well;
  const auto connections = account_of(fresh);
  // To refuse a canary costs nothing: at its end it is judged by however few it has had.
  const auto least = last ? 1 : kJudgedFrom;
  if (fails_too_often(connections, canary.control(), around_.config.swap.errors, least))
    return too_many(fresh, connections, "connections", kSinceCanary);
  return {}; // it has no calls: its registrations are kept aside
}

OrRefusal<void> Probation::judge_window() {
  auto& fresh = plugin_.serving();
  const auto& before = *plugin_.warm();
  if (auto well = judge_health(fresh, kSinceFlip); !well) return well;
  const auto limit = around_.config.swap.errors;
  const auto connections = account_of(fresh).since(as_canary_);
  if (fails_too_often(connections, account_of(before), limit))
    return too_many(fresh, connections, "connections", kSinceFlip);
  const auto calls = fresh.services().calls();
  if (fails_too_often(calls, before.services().calls(), limit))
    return too_many(fresh, calls, "calls", kSinceFlip);
  return {};
}

OrRefusal<void> Probation::judge_health(Instance& fresh, const char* since) {
  const auto well = fresh.health(); // its process may have ended, and be found so only now
  const auto found = [&, time = elapsed()](RefusalCode code, const std::string& why) {
    return refuse(code, plugin_.name(), {std::to_string(fresh.generation()), time, since, why});
  };
  if (const auto end = last_end(fresh); !end.empty()) return found(ProcessEnded, end);
  if (!well) {
    hung_ = well.error().code == CallHung;
    return found(NotWell, well.error().text);
  }
  if (const auto stuck = around_.blocked_by(fresh)) return found(NotWell, *stuck);
  return {};
}

Refusal Probation::too_many(
    const Instance& fresh, const Account& account, const char* what, const char* since) const {
  return refuse(
      TooManyErrors,
      plugin_.name(),
      {std::to_string(fresh.generation()),
       std::to_string(account.failed),
       std::to_string(account.taken) + ' ' + what,
       elapsed(),
       since,
       std::to_string(around_.config.swap.errors)});
}

std::string Probation::elapsed() const {
  const auto time = std::chrono::duration_cast<std::chrono::milliseconds>(Clock::now() - begun_);
  return std::to_string(time.count()) + " ms";
}

} // namespace switchyard::host
