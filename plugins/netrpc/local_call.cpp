#include <switchyard/bytes.hpp>
#include <switchyard/interfaces.hpp>

#include <plugins/netrpc/call.hpp>
#include <plugins/netrpc/local_call.hpp>

#include <utility>
#include <vector>

namespace switchyard::netrpc {
namespace {

LocalCall& self(sy_netrpc_call* call) {
  return *static_cast<LocalCall*>(call);
}

} // namespace

const sy_netrpc_call_api LocalCall::kApi = {
    .struct_size = sizeof(sy_netrpc_call_api),
    .reserved = 0,
    .reply = [](sy_netrpc_call* call,
                sy_bytes body) { self(call).answer(SY_OK, {}, to_c(object_or_nil(view(body)))); },
    .fail = [](sy_netrpc_call* call, sy_string text) { self(call).fail(view(text)); },
    .drop = [](sy_netrpc_call* call) { self(call).answer(SY_CLOSED, {}, {}); },
    .remote = [](sy_netrpc_call*) { return to_c(std::string_view{"in-process"}); },
    .reject = [](sy_netrpc_call* call, sy_string text) { self(call).fail(view(text)); },
    .awaited = [](sy_netrpc_call*) { return std::uint32_t{1}; },
};

LocalCall::LocalCall(
    LocalCalls& calls,
    std::string_view method,
    EndpointUse endpoint,
    sy_netrpc_done done,
    void* context)
    : sy_netrpc_call{&kApi},
      calls_{calls},
      method_{method},
      endpoint_{std::move(endpoint)},
      done_{done},
      context_{context} {}

LocalCall::~LocalCall() {
  endpoint_ = {};
  calls_.ended();
}

void LocalCall::fail(std::string_view text) {
  answer(SY_OK, to_c(error_text(text)), {});
}

void LocalCall::answer(sy_status status, sy_string error, sy_bytes reply) {
  const Visitors::Inside inside{calls_.answering_};
  if ((state_.fetch_or(kAnswered) & kAnswered) != 0)
    return tell_second_answer(calls_.host_, method_);
  const boost::intrusive_ptr<LocalCall> last{this, false};
  call_back(calls_.host_, [&] { done_(context_, status, error, reply); });
  calls_.answered(*this);
}

sy_status LocalCalls::invoke(
    const EndpointTable& endpoints,
    std::string_view method,
    sy_bytes body,
    sy_netrpc_done done,
    void* context) {
  EndpointUse endpoint;
  if (endpoints.find(method, Audience::Authenticated, endpoint) !=
      EndpointTable::Missing::Nothing) {
    return SY_NOT_FOUND;
  }
  boost::intrusive_ptr<LocalCall> call;
  {
    const std::lock_guard lock{mutex_};
    if (closed_) return SY_CANCELLED;
    call = new LocalCall{*this, method, std::move(endpoint), done, context};
    open_.push_back(*call);
    ++alive_;
  }
  call->run(body);
  return SY_OK;
}

void LocalCalls::cancel_all(std::function<void()> over) {
  std::vector<boost::intrusive_ptr<LocalCall>> open;
  {
    const std::lock_guard lock{mutex_};
    closed_ = true;
    over_ = std::move(over);
    ++alive_; // for this function
    for (auto& call : open_)
      open.emplace_back(&call);
  }
  for (const auto& call : open)
    call->cancel();
  ended();
}

void LocalCalls::end_soon(const sy_registration* registration) {
  std::vector<boost::intrusive_ptr<LocalCall>> told;
  {
    const std::lock_guard lock{mutex_};
    for (auto& call : open_) {
      if (call.registration() == registration) told.emplace_back(&call);
    }
  }
  for (const auto& call : told)
    call->cancel();
}

bool LocalCalls::wait(std::chrono::steady_clock::time_point limit) {
  std::unique_lock lock{mutex_};
  if (!none_left_.wait_until(lock, limit, [this] { return alive_ == 0; })) return false;
  lock.unlock();
  return answering_.have_left(limit);
}

std::string LocalCalls::unanswered() {
  const std::lock_guard lock{mutex_};
  for (const auto& call : open_) {
    if (!call.is_answered()) return call.method();
  }
  return {};
}

// From here on cancel_all() does not find it.
void LocalCalls::answered(LocalCall& call) noexcept {
  const std::lock_guard lock{mutex_};
  open_.erase(open_.iterator_to(call));
}

void LocalCalls::ended() noexcept {
  std::function<void()> over;
  {
    const std::lock_guard lock{mutex_};
    if (--alive_ > 0) return;
    over.swap(over_);
    none_left_.notify_all();
  }
  if (over) over();
}

} // namespace switchyard::netrpc
