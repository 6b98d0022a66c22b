#include <plugins/netrpc/instance.hpp>
#include <plugins/netrpc/multi_connection.hpp>
#include <plugins/netrpc/single_connection.hpp>
#include <plugins/netrpc/status_ping.hpp>

#include <boost/assert.hpp>

#include <functional>
#include <switchyard_manifest.h>
#include <utility>

namespace switchyard::netrpc {
namespace {

// How long stop() waits for endpoints that were told before to answer; the host waits for 10 s.
constexpr std::chrono::seconds kAnswersLimit{5};

// And then for the loops to say whose they are.
constexpr std::chrono::seconds kLookLimit{1};

// A day: what is longer is a mistake, and could overflow.
constexpr std::uint64_t kTimeoutMax = 86'400'000'000'000;

// Of what Connection::at_rest() gives: another number when a version could misread another.
constexpr std::uint32_t kConnectionFormat = 1;

} // namespace

Instance::Share::Share(Instance& owner, const sy_dial* dial, std::uint32_t index)
    : instance{owner},
      loop{
          owner.host_.get(),
          owner.loops_api_,
          index,
          owner.config_,
          owner.endpoints_,
          owner.metrics_,
          owner.succession_,
          owner},
      clients{owner.host_.get(), dial, loop} {}

void Instance::Share::drain(void* self) {
  static_cast<Share*>(self)->loop.drain();
}

void Instance::Share::abort(void* self) {
  auto& share = *static_cast<Share*>(self);
  share.clients.abort();
  share.loop.abort();
}

Instance::Instance(Host host, std::string_view config)
    : host_{host},
      endpoints_{host_.require<sy_journal>()},
      loops_api_{host_.require<sy_loops>()},
      config_{parse_config(config)},
      metrics_{host_},
      succession_{host_, kConnectionFormat, *this},
      busy_{loops_api_.count + 1} {
  const auto* dial = host_.find<sy_dial>();
  for (std::uint32_t index = 0; index < loops_api_.count; ++index) {
    shares_.push_back(std::make_unique<Share>(*this, dial, index));
  }
  endpoints_.add(kStatusPing, status_ping(), nullptr);
}

Instance::~Instance() = default;

void Instance::check_config(std::string_view config) {
  static_cast<void>(parse_config(config));
}

sy_status Instance::serve(std::uint32_t protocol, switchyard::Connection& offered) {
  return inherit(protocol, offered, {}); // nothing has happened in it yet
}

sy_status Instance::inherit(
    std::uint32_t protocol, switchyard::Connection& offered, std::span<const std::byte> state) {
  const auto index = loops_api_.current(host_.get());
  BOOST_ASSERT(index < shares_.size());
  auto& loop = shares_[index]->loop;
  if (loop.draining()) return SY_CANCELLED;

  // Each deletes itself when its connection ends.
  switch (protocol) {
  case SY_PROTOCOL_NETRPC_SINGLE:
    (new SingleConnection{loop, offered.release(), Audience::Authenticated})->start(state);
    return SY_OK;
  case SY_PROTOCOL_NETRPC_MULTI: {
    const auto streams = yamux::decode_resting(state);
    if (!streams) return SY_INVALID;
    (new MultiConnection{loop, offered.release(), *streams})->start();
    return SY_OK;
  }
  case SY_PROTOCOL_NETRPC_INSECURE:
    (new SingleConnection{loop, offered.release(), Audience::Insecure})->start(state);
    return SY_OK;
  default: return SY_UNSUPPORTED;
  }
}

void Instance::drain(std::chrono::nanoseconds, DrainDone done) {
  bool quiet = false;
  {
    const std::lock_guard lock{mutex_};
    quiet = busy_ == 0;
    if (!quiet) done_ = done;
  }
  begin_drain();
  if (quiet) done();
}

void Instance::begin_drain() {
  if (std::exchange(draining_, true)) return;
  local_calls_.cancel_all([this] { one_is_quiet(); });
  for (const auto& share : shares_)
    share->loop.post(&Share::drain, share.get());
}

void Instance::bind(
    std::string_view key, const sy_netrpc_endpoint& entry, sy_registration* registration) {
  endpoints_.add(key, entry, registration);
}

void Instance::exchange(std::span<sy_registration* const> gone, std::span<const sy_binding> come) {
  endpoints_.exchange(gone, come);
}

void Instance::end_soon(const sy_registration* registration, std::uint32_t) {
  struct Telling {
    Loop& loop;
    const sy_registration* registration;

    static void run(void* self) {
      const std::unique_ptr<Telling> telling{static_cast<Telling*>(self)};
      telling->loop.end_soon(telling->registration);
    }
  };

  local_calls_.end_soon(registration);
  for (const auto& share : shares_) {
    auto telling = std::make_unique<Telling>(Telling{share->loop, registration});
    if (share->loop.post(&Telling::run, telling.get())) static_cast<void>(telling.release());
  }
}

void Instance::abort_all() {
  begin_drain();
  for (const auto& share : shares_)
    share->loop.post(&Share::abort, share.get());
}

void Instance::stop() {
  abort_all();
  const auto limit = std::chrono::steady_clock::now() + kAnswersLimit;
  std::unique_lock lock{mutex_};
  pass_loops(); // one that has been quiet for long may still have posts before it
  const auto quiet =
      changed_.wait_until(lock, limit, [this] { return busy_ == 0 && to_pass_ == 0; });
  lock.unlock();
  const auto is_left = [&](const auto& share) { return share->loop.answering.have_left(limit); };
  if (quiet && local_calls_.wait(limit) && std::ranges::all_of(shares_, is_left)) return;
  const auto method = unanswered();
  if (method.empty()) throw Failure{SY_TIMED_OUT, "calls that were told to end have not ended"};
  throw Failure{
      SY_TIMED_OUT,
      "the endpoint of " + method + " has not answered a call that it was told to end"};
}

/// Under the lock.
void Instance::pass_loops() {
  unanswered_.clear();
  to_pass_ += shares_.size();
  for (const auto& share : shares_)
    share->loop.post(&Share::pass, share.get());
}

void Instance::Share::pass(void* self) {
  auto& share = *static_cast<Share*>(self);
  auto& instance = share.instance;
  const std::lock_guard lock{instance.mutex_};
  if (const auto method = share.loop.unanswered(); !method.empty()) instance.unanswered_ = method;
  --instance.to_pass_;
  instance.changed_.notify_all();
}

/// The method of a call that is still open; empty when none is found.
std::string Instance::unanswered() {
  if (auto method = local_calls_.unanswered(); !method.empty()) return method;
  std::unique_lock lock{mutex_};
  pass_loops();
  changed_.wait_for(lock, kLookLimit, [this] { return to_pass_ == 0; });
  return unanswered_;
}

sy_status Instance::call(
    const sy_netrpc_request& request,
    sy_netrpc_done done,
    void* context,
    sy_netrpc_invocation** invocation) {
  if (request.address.size == 0 || request.method.size == 0 || request.body.size == 0 ||
      request.timeout == 0 || request.timeout > kTimeoutMax || request.tls == SY_DIAL_INSECURE ||
      request.tls == SY_DIAL_OFFER) {
    return SY_INVALID;
  }
  // Calls of one server meet on one loop, so that they share a session.
  const auto index = std::hash<std::string_view>{}(view(request.address)) % shares_.size();
  auto* made = new sy_netrpc_invocation{shares_[index]->clients, request, done, context};
  if (invocation != nullptr) *invocation = made;
  return made->begin() ? SY_OK : SY_CANCELLED;
}

void Instance::one_is_quiet() {
  std::optional<DrainDone> done;
  {
    const std::lock_guard lock{mutex_};
    if (--busy_ > 0) return;
    done = std::exchange(done_, std::nullopt);
    changed_.notify_all();
  }
  if (done) (*done)();
}

} // namespace switchyard::netrpc
