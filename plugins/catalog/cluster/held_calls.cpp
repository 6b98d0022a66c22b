#include <plugins/catalog/cluster/held_calls.hpp>
#include <proto/consul/query.hpp>

#include <array>
#include <utility>

namespace switchyard::catalog {
namespace {

// More than that in the moment of a swap fail: their clients ask again.
constexpr std::size_t kCallsMax = 65'536;

struct Counted {
  Outstanding::Token token; ///< goes last
  NetrpcInvoker::Done done;

  void operator()(const NetrpcOutcome& told) const { done(told); }
};

} // namespace

void HeldCalls::hold() {
  const std::lock_guard lock{mutex_};
  waits_ = true;
  passed_queries_ = 0;
}

void HeldCalls::pass_on() {
  std::vector<CallPointer> calls;
  std::vector<CallPointer> queries;
  {
    const std::lock_guard lock{mutex_};
    calls.swap(calls_);
    queries.swap(queries_);
    passed_queries_ += queries.size();
  }
  for (const auto& call : calls)
    pass(call, call->body());
  for (const auto& query : queries) {
    const auto now = consul::without_wait(query->body());
    if (!now.empty()) pass(query, now);
  }
}

void HeldCalls::end() {
  const std::lock_guard lock{mutex_};
  waits_ = false;
}

void HeldCalls::take(CallPointer call, bool blocks) {
  const std::lock_guard lock{mutex_};
  if (!waits_) return;
  if (blocks) return queries_.push_back(std::move(call));
  if (calls_.size() < kCallsMax + passed_queries_) calls_.push_back(std::move(call));
}

void HeldCalls::pass(const CallPointer& call, std::span<const std::byte> body) {
  invoke(call->method(), body, [call](const NetrpcOutcome& told) {
    if (told.status != SY_OK) return call->abandon();
    told.error.empty() ? call->reply(told.reply) : call->fail(told.error);
  });
}

bool HeldCalls::invoke(
    std::string_view method, std::span<const std::byte> body, NetrpcInvoker::Done done) {
  return netrpc_.invoke(method, body, Counted{outstanding_.begin(), std::move(done)}) == SY_OK;
}

bool HeldCalls::netrpc_drains() const {
  static constexpr std::array kEmptyMap{std::byte{0x80}};
  return netrpc_.invoke("Status.Ping", kEmptyMap, [](const NetrpcOutcome&) {}) == SY_CANCELLED;
}

} // namespace switchyard::catalog
