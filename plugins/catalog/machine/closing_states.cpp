#include <plugins/catalog/machine/closing_states.hpp>

#include <filesystem>
#include <system_error>
#include <utility>

namespace switchyard::catalog {
namespace {

bool closes_by(Store::Unread& state, Workers::Clock::time_point until) {
  if (state.wait_until(until) == std::future_status::timeout) return false;
  state.get().reset();
  return true;
}

} // namespace

void ClosingStates::remove(Store::Unread state, std::string directory) {
  {
    const std::lock_guard lock{mutex_};
    states_.push_back({std::move(state), std::move(directory)});
  }
  remove_unread();
}

void ClosingStates::add(Store::Unread state) {
  const std::lock_guard lock{mutex_};
  states_.push_back({std::move(state), {}});
}

void ClosingStates::close(std::chrono::seconds limit) {
  const auto until = Workers::Clock::now() + limit;
  const std::lock_guard lock{mutex_};
  for (auto at = states_.begin(); at != states_.end();) {
    at->to_remove.clear();
    at = closes_by(at->state, until) ? states_.erase(at) : std::next(at);
  }
}

void ClosingStates::remove_unread() {
  constexpr std::chrono::milliseconds kLookAgain{100};
  const auto now = Workers::Clock::now();
  const std::lock_guard lock{mutex_};
  for (auto at = states_.begin(); at != states_.end();) {
    if (closes_by(at->state, now)) {
      std::error_code left;
      if (!at->to_remove.empty()) std::filesystem::remove_all(at->to_remove, left);
      at = states_.erase(at);
    } else {
      ++at;
    }
  }
  if (!states_.empty()) workers_.at(now + kLookAgain, [this] { remove_unread(); });
}

} // namespace switchyard::catalog
