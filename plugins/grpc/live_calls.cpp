#include <plugins/grpc/live_calls.hpp>

#include <vector>

namespace switchyard::grpc {

void LiveCalls::add(LiveCall& call) {
  auto& shard = this->shard(call);
  const std::lock_guard lock{shard.mutex};
  shard.calls.push_back(call);
}

void LiveCalls::remove(LiveCall& call) noexcept {
  auto& shard = this->shard(call);
  const std::lock_guard lock{shard.mutex};
  shard.calls.erase(shard.calls.iterator_to(call));
}

// Services are told without a lock: what they do may begin or end calls.
template <class Matches>
void LiveCalls::ask_if(bool unary, bool looks, Matches matches) {
  std::vector<LiveCall*> asked;
  for (auto& shard : shards_) {
    const std::lock_guard lock{shard.mutex};
    for (auto& call : shard.calls) {
      if ((call.is_unary() && !unary) || !matches(call)) continue;
      if (call.begin_to_ask()) {
        asked.push_back(&call);
      } else if (looks) {
        call.cut_if_stuck();
      }
    }
  }
  for (auto* call : asked)
    call->ask();
}

void LiveCalls::ask(bool unary) {
  ask_if(unary, unary, [](const LiveCall& call) { return !call.aged(); });
}

void LiveCalls::ask_aged(bool unary, std::chrono::nanoseconds now) {
  ask_if(unary, false, [now](const LiveCall& call) {
    const auto aged = call.aged();
    return aged && *aged <= now;
  });
}

void LiveCalls::ask(bool unary, const sy_registration* registration) {
  ask_if(unary, unary, [=](const LiveCall& call) { return call.registration() == registration; });
}

void LiveCalls::cut(const sy_registration* registration) {
  for (auto& shard : shards_) {
    const std::lock_guard lock{shard.mutex};
    for (auto& call : shard.calls) {
      if (call.registration() == registration) call.cut();
    }
  }
}

std::string LiveCalls::hanging(std::chrono::nanoseconds now, std::chrono::nanoseconds limit) {
  std::string method;
  for (auto& shard : shards_) {
    const std::lock_guard lock{shard.mutex};
    for (auto& call : shard.calls) {
      if (call.holds_a_thread(now) >= limit) method = call.method();
    }
  }
  return method;
}

std::string LiveCalls::unfinished() {
  std::string method;
  auto worst = LiveCall::Delay::None;
  for (auto& shard : shards_) {
    const std::lock_guard lock{shard.mutex};
    for (const auto& call : shard.calls) {
      const auto delay = call.delay();
      if (delay <= worst) continue;
      worst = delay;
      method = call.method();
    }
  }
  return method;
}

} // namespace switchyard::grpc
