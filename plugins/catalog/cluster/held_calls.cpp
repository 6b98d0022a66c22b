#include <plugins/catalog/cluster/held_calls.hpp>
#include <proto/consul/query.hpp>

#include <utility>

namespace switchyard::catalog {
namespace {

// More than that in the moment of a swap fail: their clients ask again.
constexpr std::size_t kCallsMax = 4096;

} // namespace

struct HeldCalls::Invoked {
  Outstanding::Token token; ///< goes last
  Done done;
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
  const auto done = [call](sy_status status, std::string_view error, auto reply) {
    if (status != SY_OK) return call->abandon();
    error.empty() ? call->reply(reply) : call->fail(error);
  };
  invoke(call->method(), body, done);
}

bool HeldCalls::invoke(std::string_view method, std::span<const std::byte> body, Done done) {
  const auto endpoints = endpoints_.lease();
  if (!endpoints) return false;
  auto invoked = std::make_unique<Invoked>(Invoked{outstanding_.begin(), std::move(done)});
  const auto status = endpoints->invoke(
      endpoints.provider(), to_c(method), to_c(body), &HeldCalls::answered, invoked.get());
  if (status == SY_OK) static_cast<void>(invoked.release());
  return status == SY_OK;
}

void HeldCalls::answered(void* context, sy_status status, sy_string error, sy_bytes reply) {
  const std::unique_ptr<Invoked> invoked{static_cast<Invoked*>(context)};
  invoked->done(status, view(error), view(reply));
}

} // namespace switchyard::catalog
