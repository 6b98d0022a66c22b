#include <switchyard/bytes.hpp>
#include <switchyard/failure.hpp>

#include <plugins/raft/driver/calls.hpp>

#include <algorithm>

namespace switchyard::raft {

void Finished::tell() const {
  if (status == SY_OK) return done(context, SY_OK, index, {result.data(), result.size()}, nullptr);
  auto why = make_error();
  fill(&why, status, error);
  done(context, status, 0, {}, &why);
}

std::optional<CallId> Calls::add(Call call, bool own) {
  std::size_t bytes = 0;
  if (const auto* propose = std::get_if<Call::Propose>(&call.what)) {
    bytes = propose->data.size() + propose->extensions.size();
  }
  if ((calls_.size() >= most_ && !own) || bytes > kBytesMax - bytes_) return std::nullopt;
  const auto id = ++last_;
  bytes_ += bytes;
  const auto deadline = deadlines_.emplace_hint(deadlines_.end(), call.deadline, id);
  calls_.emplace(id, Held{std::move(call), deadline, bytes});
  return id;
}

Call* Calls::find(CallId id) noexcept {
  const auto at = calls_.find(id);
  return at == calls_.end() ? nullptr : &at->second.call;
}

Call* Calls::find_exclusive() noexcept {
  for (auto& [id, held] : calls_) {
    if (std::holds_alternative<Call::Restore>(held.call.what) ||
        std::holds_alternative<Call::Transfer>(held.call.what))
      return &held.call;
  }
  return nullptr;
}

void Calls::await(CallId id, std::uint64_t index) {
  if (const auto at = calls_.find(id); at != calls_.end())
    at->second.awaiting = awaiting_.emplace_hint(awaiting_.end(), index, id);
}

void Calls::finish(
    CallId id,
    sy_status status,
    std::uint64_t index,
    std::string error,
    std::vector<Finished>& into) {
  const auto at = calls_.find(id);
  if (at == calls_.end()) return;
  auto& held = at->second;
  into.push_back({held.call.done, held.call.context, status, index, {}, std::move(error)});
  bytes_ -= held.bytes;
  deadlines_.erase(held.deadline);
  if (held.awaiting) awaiting_.erase(*held.awaiting);
  calls_.erase(at);
}

void Calls::applied(std::uint64_t index, std::string result, std::vector<Finished>& into) {
  while (awaits(index)) {
    const auto [at, id] = *awaiting_.begin();
    const bool proposed = std::holds_alternative<Call::Propose>(find(id)->what);
    finish(id, SY_OK, at, {}, into);
    if (proposed && at == index) into.back().result = std::move(result);
  }
}

void Calls::answered(std::uint64_t index, std::string result, std::vector<Finished>& into) {
  const auto [first, last] = awaiting_.equal_range(index);
  const auto proposed = std::find_if(first, last, [this](const auto& awaiting) {
    return std::holds_alternative<Call::Propose>(find(awaiting.second)->what);
  });
  if (proposed == last) return;
  finish(proposed->second, SY_OK, index, {}, into);
  into.back().result = std::move(result);
}

void Calls::passed(std::uint64_t index, std::vector<Finished>& into) {
  while (awaits(index)) {
    const auto [at, id] = *awaiting_.begin();
    if (std::holds_alternative<Call::Propose>(find(id)->what)) {
      finish(
          id, SY_RAFT_UNKNOWN, 0, "it has happened, but not here: its result is not known", into);
    } else {
      finish(id, SY_OK, at, {}, into);
    }
  }
}

void Calls::not_restored(const std::string& why, std::vector<Finished>& into) {
  const auto restore = std::ranges::find_if(awaiting_, [this](const auto& awaiting) {
    return std::holds_alternative<Call::Restore>(find(awaiting.second)->what);
  });
  if (restore == awaiting_.end()) return;
  const auto text = "it holds in the cluster, but this server applies nothing more: " + why;
  finish(restore->second, SY_INTERNAL, 0, text, into);
}

void Calls::expire(Time now, std::vector<Finished>& into) {
  while (next_deadline() <= now) {
    finish(
        deadlines_.begin()->second,
        SY_TIMED_OUT,
        0,
        "it took longer than it may; whether it "
        "happens after all is unknown",
        into);
  }
}

void Calls::finish_all(sy_status status, std::string_view error, std::vector<Finished>& into) {
  while (!calls_.empty())
    finish(calls_.begin()->first, status, 0, std::string{error}, into);
}

} // namespace switchyard::raft
