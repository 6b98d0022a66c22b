#include <plugins/catalog/query/queries.hpp>
#include <proto/consul/query.hpp>

#include <algorithm>
#include <atomic>
#include <deque>
#include <exception>
#include <random>

namespace switchyard::catalog {
namespace {

// Source: Consul 1.8.7.
constexpr std::chrono::nanoseconds kDefaultLimit = std::chrono::seconds{300};
constexpr std::chrono::nanoseconds kLongestLimit = std::chrono::seconds{600};
constexpr std::int64_t kJitter = 16;

/// The same for calls that differ in nothing but the index that they have seen. Empty of a long
/// one: it is hashed on the thread that applies commands.
std::string question_of(const Call& call) {
  constexpr std::size_t kBodyMax = 4096;
  if (call.body().size() > kBodyMax) return {};
  const auto now = consul::without_wait(call.body());
  const auto body = now.empty() ? call.body() : std::span{now};
  auto question = call.method() + ' ';
  return question.append(reinterpret_cast<const char*>(body.data()), body.size());
}

} // namespace

struct Queries::Query {
  CallPointer call;
  const sy_netrpc_call* id;
  std::uint64_t above;
  bool stale;                     ///< any server may answer it
  std::uint64_t replacements = 0; ///< of the state, before it waits
  std::string question;           ///< empty: it is of no herd
  Evaluate evaluate;
  std::atomic<Workers::Clock::time_point> leaves_at = Workers::Clock::time_point::max();
  std::mutex mutex;
  bool done = false;
  Lookout lookout;
  Workers::Alarm alarm;
};

std::chrono::nanoseconds Queries::limit_of(const consul::QueryOptions& options) {
  auto limit = options.max_query_time > options.max_query_time.zero() ? options.max_query_time
                                                                      : kDefaultLimit;
  limit = std::min(limit, kLongestLimit);
  thread_local std::minstd_rand generator{std::random_device{}()};
  return limit + std::chrono::nanoseconds{std::uniform_int_distribution<std::int64_t>{
                     0, limit.count() / kJitter}(generator)};
}

void Queries::begin(
    CallPointer call, const consul::QueryOptions& options, First first, Evaluate evaluate) {
  auto query = std::make_shared<Query>();
  query->id = call->id();
  query->call = std::move(call);
  query->above = options.min_query_index;
  query->stale = options.allow_stale;
  if (first == First::InHerd) query->question = question_of(*query->call);
  query->evaluate = std::move(evaluate);
  if (query->above != 0) {
    const std::lock_guard armed{query->mutex}; // its time may be over at once
    metrics_.blocking_queries.add(1);
    query->replacements = watches_.replacements();
    query->alarm = watch_workers_.at(
        Workers::Clock::now() + limit_of(options), [this, query] { run(query, true); });
    const std::lock_guard lock{mutex_};
    waiting_[query->id] = query;
    announced_.erase(query->id);
  }
  const bool last = query->above == 0 || query->call->hurried();
  first == First::Here ? run(query, last) : post(query, last);
}

void Queries::announce(const CallPointer& call) {
  constexpr std::size_t kMany = 1024;
  const std::lock_guard lock{mutex_};
  announced_[call->id()] = call;
  if (announced_.size() < announced_max_) return;
  std::erase_if(announced_, [](const auto& each) { return each.second.expired(); });
  announced_max_ = std::max(kMany, 2 * announced_.size());
}

Queries::HerdPointer Queries::join(const Query& query) {
  return query.question.empty() ? nullptr : herds_.join(query.question);
}

void Queries::post(const QueryPointer& query, bool last) {
  auto& workers = query->above == 0 ? query_workers_ : watch_workers_;
  workers.post([this, query, last, herd = join(*query)] { run(query, last, herd); });
}

void Queries::run(const QueryPointer& query, bool last, const HerdPointer& herd) {
  if (herd) herds_.close(*herd);
  const std::lock_guard lock{query->mutex};
  if (query->done) return;
  if (!query->call->awaited()) return finish(*query);
  const auto has_time = [&] { return Workers::Clock::now() < query->leaves_at.load(); };
  const auto stays = [&] { return state_() && has_time(); };
  const auto replacements = watches_.replacements();
  last = last || replacements != query->replacements; // its index may be lower then
  const auto due = last ? Due{} : Due{query->above, query->above <= watches_.replaced_at()};
  try {
    auto state = state_();
    if (!state || !has_time()) return leave(*query);
    Evaluation own{.replacements = replacements, .read_at = state->index()};
    const auto evaluate = [&] {
      if (herd) metrics_.herd_reads.add(1);
      WhileOpen reader{std::move(state), stays};
      own.index = query->evaluate(reader, own.interest, due, own.body);
      return std::move(own);
    };
    const auto suffices = [&](const Evaluation& other) {
      return other.replacements == replacements && (!other.body.empty() || !due(other.index));
    };
    const auto made =
        herd ? herd->result(evaluate, suffices) : std::make_shared<const Evaluation>(evaluate());
    state.reset();
    if (!due(made->index)) {
      const auto changed = [this, query] { post(query, false); };
      const auto waits = query->lookout.wait(watches_, made->interest, made->read_at, changed);
      if (!waits || watches_.replacements() != replacements) changed();
      return;
    }
    query->call->reply(made->body);
  } catch (const std::exception& error) {
    if (!stays()) return leave(*query); // it was given up
    query->call->fail(error.what());
  }
  finish(*query);
}

/// The next version answers, if there is one.
void Queries::leave(Query& query) {
  hold_(query.call, query.above != 0);
  finish(query);
}

void Queries::finish(Query& query) {
  query.done = true;
  query.lookout = {};
  if (query.above == 0) return;
  metrics_.blocking_queries.add(-1);
  watch_workers_.cancel(query.alarm);
  const std::lock_guard lock{mutex_};
  // Once it is answered, another call may be where it was.
  const auto found = waiting_.find(query.id);
  if (found != waiting_.end() && found->second.get() == &query) waiting_.erase(found);
}

void Queries::cancel(const sy_netrpc_call* call) {
  QueryPointer query;
  {
    const std::lock_guard lock{mutex_};
    const auto found = waiting_.find(call);
    if (found == waiting_.end()) {
      const auto later = announced_.extract(call);
      const auto announced = later.empty() ? nullptr : later.mapped().lock();
      if (announced) announced->hurry();
      return;
    }
    query = found->second;
  }
  post(query, true);
}

void Queries::cancel_unless_stale() {
  for (const auto& query : waiting()) {
    if (!query->stale) post(query, true);
  }
}

std::vector<Queries::QueryPointer> Queries::waiting() {
  std::vector<QueryPointer> all;
  const std::lock_guard lock{mutex_};
  for (const auto& [_, query] : waiting_)
    all.push_back(query);
  return all;
}

void Queries::cancel_all(Workers::Clock::time_point until) {
  const auto all = waiting();
  std::deque<HerdPointer> herds;
  for (const auto& query : all) {
    query->leaves_at = until; // a worker may be at it
    herds.push_back(join(*query));
  }
  for (const auto& query : all) {
    run(query, true, herds.front());
    herds.pop_front();
  }
}

void Queries::leave_all() {
  for (const auto& query : waiting()) {
    if (const std::unique_lock lock{query->mutex, std::try_to_lock}; !lock) {
      end_when_free(query); // who has it may let it wait again
    } else if (!query->done) {
      leave(*query);
    }
  }
}

/// No worker waits for it: another may have it for ever, and the swap may be undone.
void Queries::end_when_free(const QueryPointer& query) {
  constexpr std::chrono::milliseconds kAgain{10};
  watch_workers_.at(Workers::Clock::now() + kAgain, [this, query] {
    const bool free = std::unique_lock{query->mutex, std::try_to_lock}.owns_lock();
    free ? run(query, true) : end_when_free(query);
  });
}

} // namespace switchyard::catalog
