#include <switchyard/bytes.hpp>

#include <plugins/netrpc/call.hpp>
#include <plugins/netrpc/conversation.hpp>
#include <plugins/netrpc/loop.hpp>

#include <array>
#include <memory>
#include <utility>

namespace switchyard::netrpc {

std::span<const std::byte> object_or_nil(std::span<const std::byte> reply) noexcept {
  static constexpr std::array kNil{std::byte{0xc0}};
  return reply.empty() ? kNil : reply;
}

std::string_view error_text(std::string_view text) noexcept {
  return text.empty() ? "unknown error" : text;
}

void tell_second_answer(const Host& host, std::string_view method) {
  host.log(
      SY_LOG_ERROR, "an endpoint breaks the ABI: it answers twice method=" + std::string{method});
}

const sy_netrpc_call_api Call::kApi = {
    .struct_size = sizeof(sy_netrpc_call_api),
    .reserved = 0,
    .reply = [](sy_netrpc_call* call,
                sy_bytes body) { static_cast<Call*>(call)->answer(Verdict::Reply, body); },
    .fail =
        [](sy_netrpc_call* call, sy_string text) {
          static_cast<Call*>(call)->answer(Verdict::Fail, {text.data, text.size});
        },
    .drop = [](sy_netrpc_call* call) { static_cast<Call*>(call)->answer(Verdict::Drop, {}); },
    .remote = [](sy_netrpc_call* call) { return to_c(static_cast<Call*>(call)->remote_); },
    .reject =
        [](sy_netrpc_call* call, sy_string text) {
          static_cast<Call*>(call)->answer(Verdict::Reject, {text.data, text.size});
        },
    .awaited = [](sy_netrpc_call* call) -> std::uint32_t {
      return static_cast<Call*>(call)->awaited_ ? 1 : 0;
    },
};

Call::Call(Loop& loop, Conversation& conversation, std::uint64_t seq, EndpointUse endpoint)
    : sy_netrpc_call{&kApi},
      loop_{loop},
      conversation_{&conversation},
      seq_{seq},
      endpoint_{std::move(endpoint)},
      remote_{conversation.remote()} {}

bool Call::run(std::string_view method, sy_bytes body) {
  running_method_ = method;
  loop_.calling = this;
  endpoint_.call(this, body);
  if (loop_.calling == nullptr) {
    delete this;
    return true;
  }
  loop_.calling = nullptr;
  running_method_ = method_ = method;
  size_ = body.size;
  loop_.keep(*this);
  let_go();
  return false;
}

void Call::remember(std::span<const std::byte> request) {
  constexpr std::size_t kRequestMax = 4096; // it is kept for as long as a query blocks
  if (repeatable_ && request.size() <= kRequestMax) request_.assign(request.begin(), request.end());
}

void Call::cancel() {
  if (needs_no_cancel_.exchange(true)) return;
  endpoint_.cancel(this);
  let_go();
}

void Call::let_go() noexcept {
  if (--keepers_ == 0) endpoint_ = {};
}

void Call::orphan(std::shared_ptr<Orphans> orphans) {
  conversation_ = nullptr;
  awaited_ = false;
  orphans_ = std::move(orphans);
  if (orphans_ != nullptr) {
    ++orphans_->calls;
    orphans_->bytes += size_;
  }
  cancel();
}

void Call::answer(Verdict verdict, sy_bytes content) {
  if (answered_.exchange(true)) return tell_second_answer(loop_.host, running_method_);
  // An error text is an answer like any. Who was asked to end may well drop the call.
  endpoint_.answered(verdict == Verdict::Drop && !needs_no_cancel_);
  if (loop_.is_current() && loop_.calling == this) {
    loop_.calling = nullptr;
    conversation_->answer(seq_, running_method_, {verdict, content});
    return;
  }
  const Visitors::Inside inside{loop_.answering};
  if (!needs_no_cancel_.exchange(true)) let_go();
  verdict_ = verdict;
  const auto bytes = view(content);
  content_.assign(bytes.begin(), bytes.end());
  auto& loop = loop_;
  const bool paced = paced_;
  loop.backlog.add(std::ssize(bytes));
  loop.answered(*this); // which may be gone then
  if (paced) loop.rest_after(bytes.size());
}

void Call::end() {
  std::unique_ptr<Call> call{this};
  auto& loop = loop_;
  loop.backlog.add(-std::ssize(content_)); // what its conversation keeps is added again
  if (conversation_ != nullptr) {
    conversation_->take_answer(seq_, method_, verdict_, std::move(content_));
  }
  if (orphans_ != nullptr) {
    --orphans_->calls;
    orphans_->bytes -= size_;
  }
  call.reset();
  loop.call_ended();
}

} // namespace switchyard::netrpc
