#include <plugins/catalog/cluster/held_calls.hpp>
#include <proto/consul/query.hpp>

#include <utility>

namespace switchyard::catalog {
namespace {

// More than that in the moment of a swap fail: their clients ask again.
constexpr std::size_t kCallsMax = 4096;

} // namespace

/// A call that is answered as another one in this process is.
struct HeldCalls::Passed {
  CallPointer call;
  Outstanding::Token token;
};

void HeldCalls::hold() {
  const std::lock_guard lock{mutex_};
  waits_ = true;
}

void HeldCalls::pass_on() {
  std::vector<CallPointer> calls;
  std::vector<CallPointer> queries;
  {
    const std::lock_guard lock{mutex_};
    calls.swap(calls_);
    queries.swap(queries_);
  }
  for (const auto& call : calls)
    pass(call, call->body());
  for (const auto& query : queries) {
    const auto now = consul::without_wait(query->body());
    if (!now.empty()) pass(query, now);
  }
}

void HeldCalls::end() {
  {
    const std::lock_guard lock{mutex_};
    waits_ = false;
  }
  pass_on();
}

void HeldCalls::take(CallPointer call, bool blocks) {
  const std::lock_guard lock{mutex_};
  if (!waits_) return;
  if (blocks) return queries_.push_back(std::move(call));
  if (calls_.size() < kCallsMax) calls_.push_back(std::move(call));
}

void HeldCalls::pass(const CallPointer& call, std::span<const std::byte> body) {
  const auto endpoints = endpoints_.lease();
  if (!endpoints) return;
  auto passed = std::make_unique<Passed>(Passed{call, outstanding_.begin()});
  const auto status = endpoints->invoke(
      endpoints.provider(),
      to_c(std::string_view{call->method()}),
      to_c(body),
      &HeldCalls::answered,
      passed.get());
  if (status == SY_OK) static_cast<void>(passed.release());
}

void HeldCalls::answered(void* context, sy_status status, sy_string error, sy_bytes reply) {
  const std::unique_ptr<Passed> passed{static_cast<Passed*>(context)};
  if (status != SY_OK) return passed->call->abandon();
  const auto text = view(error);
  if (text.empty()) return passed->call->reply(view(reply));
  passed->call->fail(text);
}

} // namespace switchyard::catalog
