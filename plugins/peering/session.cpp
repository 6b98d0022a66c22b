#include <plugins/peering/session.hpp>

#include <exception>
#include <utility>

namespace switchyard::peering {
namespace {

constexpr std::chrono::seconds kAgain{1};    // after a catalog that could not be read
constexpr int kAttempts = 4;                 // to write to it, each after twice the time
constexpr std::chrono::seconds kLinger{10};  // for taking why it ends
constexpr std::chrono::minutes kSilence{10}; // until one that goes on to talk has to be silent
constexpr std::chrono::milliseconds kLastSend{200};

} // namespace

Session::Session(Server& server, const messages::Peering& peering)
    : server_{server},
      peer_{peering.name()},
      exchange_{peering.peerid(), now()},
      importer_{server, peering, [this] { return is_cut(); }},
      exporter_{server, peering.name()} {}

void Session::terminate() {
  if (std::exchange(terminates_, true)) return;
  exchange_.terminate();
  patience_ = Clock::now() + kPatience;
  lose_patience();
  spoken_.give();
}

void Session::resign(const std::string& leader) {
  exchange_.resign(leader);
  give_up_after(kLinger);
  spoken_.give();
}

void Session::leave() {
  const auto status = peerstream::leaving();
  exchange_.fail(status.code(), status.message());
  // Who dials has no status to tell. The host waits no longer than kLinger.
  give_up_after(hang_up_ && !terminates_ ? kLastSend : kLinger / 2);
  spoken_.give();
}

Workers::Alarm Session::give_up_after(std::chrono::nanoseconds time) {
  return server_.worker().at(Clock::now() + time, [self = shared_from_this()] { self->give_up(); });
}

void Session::give_up() {
  if (over_) return;
  silent_ = true;
  if (speaks_) {
    over_ = given_up_ = true;
    exchange_.fail(peerstream::kUnknown, kGivenUp);
    changed_.give();
  }
  spoken_.give();
  if (given_up_ && hang_up_) hang_up_();
}

void Session::lose_patience() {
  if (over_) return;
  if (Clock::now() >= patience_) return give_up();
  server_.worker().at(patience_, [self = shared_from_this()] { self->lose_patience(); });
}

Task<> Session::take(const peerstream::Message& message) {
  patience_ = Clock::now() + kPatience;
  note(*status_.mutable_lastreceive());
  if (message.has_heartbeat()) note(*status_.mutable_lastheartbeat());
  if (const auto arrival = exchange_.receive(message, now())) {
    applies_ = true;
    const auto outcome = co_await apply(*arrival);
    applies_ = false;
    auto problem = make_error(); // no longer than a sentence, whatever it quotes
    fill(&problem, outcome.status, outcome.error);
    exchange_.applied(*arrival, static_cast<const char*>(problem.text));
    if (!outcome && !is_cut()) { // else the next stream tells it again
      server_.host().log(
          SY_LOG_WARN,
          "what a peer tells cannot be applied peer=" + peer_ + " what=" + arrival->key.id() +
              " why=" + outcome.error);
    }
    if (arrival->key.kind == peerstream::Kind::ServiceList && outcome)
      note_imported(arrival->content);
  }
  if (const auto why = exchange_.refused(); !why.empty())
    server_.host().log(
        SY_LOG_WARN, "a peer cannot apply what it was told peer=" + peer_ + " why=" + why);
  spoken_.give();
}

/// The other side sends nothing again that does not change: what may pass is waited for here.
Task<Outcome> Session::apply(peerstream::Exchange::Arrival arrival) {
  for (int attempt = 1;; ++attempt) {
    Outcome outcome;
    try {
      outcome = co_await importer_.apply(arrival);
    } catch (const Failure& failure) {
      outcome = {failure.status(), failure.what()};
    }
    if (!outcome.may_pass() || attempt == kAttempts) co_return outcome;
    // Not in one pause: until this has ended, the peering can have no other stream.
    const auto again = Clock::now() + kAgain * (1 << (attempt - 1));
    while (!is_cut() && Clock::now() < again)
      co_await server_.pause(Server::kLookInterval);
    if (is_cut() || !server_.leads()) co_return outcome;
  }
}

Task<> Session::follow(std::shared_ptr<Session> self) {
  while (!self->over_) {
    try {
      if (!self->exchange_.end() && self->importer_.undone()) self->leave();
      co_await self->exporter_.offer_changes(self->exchange_);
    } catch (const Failure& failure) {
      self->server_.host().log(
          SY_LOG_WARN, std::string{"cannot read what is shared why="} + failure.what());
      self->server_.worker().at(Clock::now() + kAgain, [self] { self->changed_.give(); });
    }
    const auto& names = self->exporter_.names();
    self->status_.mutable_exportedservices()->Assign(names.begin(), names.end());
    self->spoken_.give();
    co_await self->changed_;
  }
}

Task<> Session::silence() {
  patience_ = Clock::now() + kPatience;
  lose_patience();
  give_up_after(kSilence);
  while (!silent_)
    co_await spoken_;
}

Task<> Session::wait_until(Clock::time_point due) {
  const auto alarm =
      server_.worker().at(due, [self = shared_from_this()] { self->spoken_.give(); });
  co_await spoken_;
  server_.worker().cancel(alarm);
}

void Session::note_imported(const std::string& names) {
  constexpr std::size_t kBytesMax = 256 * 1024;
  const Decoded<hashicorp::consul::internal::peerstream::ExportedServiceList> list{names};
  status_.clear_importedservices();
  std::size_t bytes = 0;
  for (const auto& name : list->services()) {
    if ((bytes += name.size() + 2) > kBytesMax) return;
    status_.add_importedservices(name);
  }
}

void Session::note(google::protobuf::Timestamp& time) {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  const auto seconds = std::chrono::floor<std::chrono::seconds>(now);
  time.set_seconds(seconds.count());
  time.set_nanos(static_cast<std::int32_t>(std::chrono::nanoseconds{now - seconds}.count()));
}

} // namespace switchyard::peering
