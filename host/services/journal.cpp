#include <host/services/failure.hpp>
#include <host/services/instance_services.hpp>
#include <host/services/journal.hpp>
#include <host/services/quiescence.hpp>

#include <algorithm>
#include <atomic>
#include <cstring>
#include <deque>
#include <iterator>
#include <memory>

struct sy_registration {
  switchyard::host::Journal& journal;
  switchyard::host::Quiescence& quiescence;
  const void* owner;
  std::string name; ///< of the owner
  std::string id;
  std::string key;
  std::vector<std::byte> entry;
  /// The providers that have it; two while one is replaced. With the mutex of `quiescence`.
  std::vector<const void*> bound{};
  std::atomic<std::size_t> calls{0};
  std::atomic<std::uint64_t> served{0};
  std::atomic<std::uint64_t> failed{0};
  std::atomic<std::size_t> pins{0}; ///< see Pin
  std::atomic<bool> removed{false}; ///< it is not bound again
  std::atomic<bool> leaving{false}; ///< and then: no call enters

  void give_back() noexcept { quiescence.give_back(calls); }

  /// The registrant's code has to stay.
  [[nodiscard]] bool in_use() const noexcept { return calls != 0 || pins != 0; }
};

namespace switchyard::host {
namespace {

sy_string view(const std::string& text) noexcept {
  return {text.data(), text.size()};
}

std::string clause(const sy_registration& registration, const sy_error& error) {
  return "\"" + registration.key + "\" of plugin " + registration.name + ": " +
         std::string{said(error)};
}

/// Keeps the registrant, into which the entry points, while a registrar is called about it. Taken
/// before `removed` is looked at: a control thread that was given up may be at it after any time.
class Pin {
public:
  explicit Pin(sy_registration& registration) noexcept : registration_{registration} {
    ++registration.pins;
  }

  ~Pin() { registration_.quiescence.give_back(registration_.pins); }

  Pin(const Pin&) = delete;
  Pin& operator=(const Pin&) = delete;

private:
  sy_registration& registration_;
};

} // namespace

struct Journal::State {
  struct Registrar {
    std::string id;
    const sy_registrar* table; ///< in the provider's code: only within a visit()
    void* provider;
    /// How many are under way. Its address tells it from a later one at the same `provider`.
    std::shared_ptr<std::atomic<std::size_t>> visits = std::make_shared<std::atomic<std::size_t>>();

    /// Whether what a newcomer registers with it waits for the flip.
    [[nodiscard]] bool waits_for_flip() const noexcept {
      return table->end_soon != nullptr && table->exchange != nullptr;
    }
  };

  /// Shared with a control thread that was given up inside a call and may come back.
  using Registrations = std::vector<std::shared_ptr<sy_registration>>;

  std::chrono::milliseconds removal_limit;
  Quiescence quiescence; ///< its mutex guards the lists; it is never held while a plugin is called
  Registrations registrations; ///< in the order they were made
  Registrations stuck;         ///< removed while in_use()
  Registrations withdrawn;     ///< by the host; the registrant may come to say remove
  Registrations abandoned;     ///< a provider that nobody can ask may call through them for ever
  std::vector<const void*>
      aside; ///< owners of what no registrar has, or only calls still run through
  std::vector<const void*> withheld; ///< owners of what no registrar has that waits_for_flip()
  std::vector<const void*> closed;   ///< owners that register nothing any more
  std::vector<Registrar> registrars; ///< in the order they came

  std::vector<Registrar> all_registrars() {
    const std::lock_guard lock{quiescence.mutex};
    return registrars;
  }

  /// With the mutex.
  [[nodiscard]] bool has(const Registrar& registrar) const {
    return std::ranges::find(registrars, registrar.visits, &Registrar::visits) != registrars.end();
  }

  /// Runs `calls` while the code of `registrar` has to stay, or not at all when that has left: a
  /// control thread that was given up goes on with a list of long ago.
  template <class Calls>
  void visit(const Registrar& registrar, Calls calls) {
    {
      const std::lock_guard lock{quiescence.mutex};
      if (!has(registrar)) return;
      ++*registrar.visits;
    }
    calls(registrar);
    --*registrar.visits;
  }

  template <class Calls>
  void visit_all_of(std::string_view id, Calls calls) {
    for (const auto& registrar : all_registrars()) {
      if (registrar.id == id) visit(registrar, calls);
    }
  }

  /// No visit of it begins any more.
  std::optional<Registrar> remove_registrar(std::string_view id, const void* provider) {
    const std::lock_guard lock{quiescence.mutex};
    const auto found = std::ranges::find_if(
        registrars, [&](const auto& r) { return r.id == id && r.provider == provider; });
    if (found == registrars.end()) return std::nullopt;
    auto removed = std::move(*found);
    registrars.erase(found);
    return removed;
  }

  [[nodiscard]] bool is_bound(const sy_registration& registration, const Registrar& to) {
    const std::lock_guard lock{quiescence.mutex};
    return registration.id == to.id && // one provider may have several registrars
           std::ranges::find(registration.bound, to.provider) != registration.bound.end();
  }

  /// If that took too long: a registrar that was abandoned meanwhile is asked for nothing more, and
  /// a registration that was removed meanwhile is taken from it again.
  void settle_binding(sy_registration& registration, const Registrar& to) {
    {
      const std::lock_guard lock{quiescence.mutex};
      if (has(to)) registration.bound.push_back(to.provider);
    }
    if (registration.removed) unbind(registration, to);
  }

  /// False when it was not bound there.
  bool note_unbound(sy_registration& registration, const void* provider) {
    const std::lock_guard lock{quiescence.mutex};
    return std::erase(registration.bound, provider) != 0;
  }

  /// With the mutex, or on the control thread, which alone changes it.
  [[nodiscard]] bool is_aside(const void* owner) const {
    return std::ranges::find(aside, owner) != aside.end();
  }

  [[nodiscard]] bool is_closed(const void* owner) {
    const std::lock_guard lock{quiescence.mutex};
    return std::ranges::find(closed, owner) != closed.end();
  }

  [[nodiscard]] bool is_withheld(const void* owner) {
    const std::lock_guard lock{quiescence.mutex};
    return std::ranges::find(withheld, owner) != withheld.end();
  }

  /// What registrars of `id` are to have.
  Registrations current(std::string_view id) {
    return select([&](const auto& r) { return r.id == id && !is_aside(r.owner); });
  }

  template <class Matches>
  Registrations select(Matches matches) {
    const std::lock_guard lock{quiescence.mutex};
    Registrations selected;
    std::ranges::copy_if(registrations, std::back_inserter(selected), [&](const auto& each) {
      return matches(*each);
    });
    return selected;
  }

  sy_status bind(sy_registration& registration, const Registrar& to, sy_error* error) {
    const Pin pin{registration};
    if (registration.removed) return SY_OK;
    if (to.waits_for_flip() && is_withheld(registration.owner)) return SY_OK;
    const auto status = to.table->bind(
        to.provider,
        &registration,
        view(registration.key),
        registration.entry.data(),
        registration.entry.size(),
        error);
    if (status == SY_OK) settle_binding(registration, to);
    return status;
  }

  /// All of them, or none.
  sy_status bind_to_all(sy_registration& registration, sy_error* error) {
    sy_status status = SY_OK;
    visit_all_of(registration.id, [&](const auto& registrar) {
      if (status == SY_OK) status = bind(registration, registrar, error);
    });
    if (status != SY_OK) unbind_from_all(registration);
    return status;
  }

  /// The part of an exchange that concerns one registrar.
  sy_status exchange(
      const Registrar& at,
      const Registrations& before,
      const Registrations& after,
      sy_error* error) {
    std::deque<Pin> pins;
    std::vector<sy_registration*> gone;
    for (const auto& registration : before) {
      pins.emplace_back(*registration);
      if (is_bound(*registration, at)) gone.push_back(registration.get());
    }
    std::vector<sy_binding> come;
    for (const auto& registration : after) {
      pins.emplace_back(*registration);
      if (registration->id == at.id && !registration->removed)
        come.push_back(
            {registration.get(),
             view(registration->key),
             registration->entry.data(),
             registration->entry.size()});
    }
    if (gone.empty() && come.empty()) return SY_OK;
    if (at.table->exchange == nullptr)
      return fail(error, SY_UNSUPPORTED, "it does not exchange registrations");
    const auto status =
        at.table->exchange(at.provider, gone.data(), gone.size(), come.data(), come.size(), error);
    if (status != SY_OK) return status;
    for (auto* registration : gone)
      note_unbound(*registration, at.provider);
    for (const auto& binding : come)
      settle_binding(*binding.registration, at);
    return SY_OK;
  }

  /// The same, if need be one after the other. A clause for each that it refuses.
  std::vector<std::string>
  exchange_anyhow(const Registrar& at, const Registrations& before, const Registrations& after) {
    std::vector<std::string> refused;
    sy_error error{.struct_size = sizeof(sy_error), .code = SY_OK, .text = {}};
    if (exchange(at, before, after, &error) != SY_OK) {
      for (const auto& registration : before)
        unbind(*registration, at);
      for (const auto& registration : after) {
        if (registration->id == at.id && bind(*registration, at, &error) != SY_OK)
          refused.push_back(clause(*registration, error));
      }
    }
    return refused;
  }

  void change_places(const void* before, const void* after) {
    const std::lock_guard lock{quiescence.mutex};
    std::erase(aside, after);
    std::erase(withheld, after);
    if (before != nullptr) aside.push_back(before);
  }

  void unbind(sy_registration& registration, const Registrar& from) {
    const Pin pin{registration};
    if (registration.id != from.id || !note_unbound(registration, from.provider)) return;
    from.table->unbind(from.provider, &registration);
  }

  void unbind_from_all(sy_registration& registration) {
    visit_all_of(registration.id, [&](const auto& registrar) { unbind(registration, registrar); });
  }

  void take_out(sy_registration& registration) {
    registration.removed = true;
    unbind_from_all(registration);
    registration.leaving = true;
  }

  void end_soon(const Registrations& of, std::uint32_t which) {
    for (const auto& registration : of) {
      const Pin pin{*registration};
      if (registration->calls == 0) continue;
      visit_all_of(registration->id, [&](const auto& registrar) {
        if (registrar.table->end_soon != nullptr)
          registrar.table->end_soon(registrar.provider, registration.get(), which);
      });
    }
  }

  /// Removes all of `leaving`, to `ended`; those still in_use() at the limit to `stuck`,
  /// and their keys are returned. Calls are `asked` to end only for a registrant that removes by
  /// itself: one that the host has given up may hang whoever calls it.
  std::vector<std::string> remove(const Registrations& leaving, Registrations& ended, bool asked) {
    for (const auto& registration : leaving)
      take_out(*registration);

    const auto running = [](const auto& registration) { return registration->calls != 0; };
    for (const auto which : {SY_END_LASTING, SY_END_ALL}) {
      if (asked) end_soon(leaving, which);
      std::unique_lock lock{quiescence.mutex};
      quiescence.wait_until(lock, Clock::now() + removal_limit / 2, [&] {
        return std::ranges::none_of(leaving, running);
      });
    }
    if (asked) end_soon(leaving, SY_END_NOW);

    const std::lock_guard lock{quiescence.mutex};
    std::vector<std::string> keys;
    for (const auto& registration : leaving) {
      const auto still = registration->in_use(); // a pin is not waited for: its call hangs
      if (still) keys.push_back(registration->key);
      // Gone when another thread has removed it meanwhile.
      if (std::erase(registrations, registration) != 0) {
        (still ? stuck : ended).push_back(registration);
      }
    }
    return keys;
  }
};

Journal::Journal(std::chrono::milliseconds removal_limit) : state_{std::make_unique<State>()} {
  state_->removal_limit = removal_limit;
}

Journal::~Journal() = default;

std::vector<std::string>
Journal::attach(std::string_view id, const sy_registrar* registrar, void* provider) {
  const State::Registrar added{std::string{id}, registrar, provider};
  {
    const std::lock_guard lock{state_->quiescence.mutex};
    state_->registrars.push_back(added);
  }
  std::vector<std::string> refused;
  for (const auto& registration : state_->current(id)) {
    sy_error error{.struct_size = sizeof(sy_error), .code = SY_OK, .text = {}};
    state_->visit(added, [&](const auto& to) {
      if (state_->bind(*registration, to, &error) != SY_OK)
        refused.push_back(clause(*registration, error));
    });
  }
  return refused;
}

bool Journal::detach(std::string_view id, const void* provider) {
  const auto registrar = state_->remove_registrar(id, provider);
  if (!registrar) return true;
  if (*registrar->visits != 0) {
    abandon(id, provider);
    return false;
  }
  for (const auto& registration : state_->select([&](const auto& r) { return r.id == id; }))
    state_->unbind(*registration, *registrar);
  return true;
}

void Journal::abandon(std::string_view id, const void* provider) {
  state_->remove_registrar(id, provider);
  for (const auto& registration : state_->select([&](const auto& r) { return r.id == id; })) {
    const std::lock_guard lock{state_->quiescence.mutex};
    std::erase(registration->bound, provider);
    state_->abandoned.push_back(registration);
  }
}

std::vector<std::string> Journal::registered_with(std::string_view id) const {
  std::vector<std::string> all;
  for (const auto& each : state_->current(id))
    all.push_back('"' + each->key + "\" of plugin " + each->name);
  return all;
}

std::vector<std::string> Journal::registrations_of(const void* owner) const {
  std::vector<std::string> ids;
  for (const auto& each : state_->select([&](const auto& r) { return r.owner == owner; })) {
    if (std::ranges::find(ids, each->id) == ids.end()) ids.push_back(each->id);
  }
  return ids;
}

std::string Journal::not_exchangeable(const void* owner) const {
  for (const auto& id : registrations_of(owner)) {
    bool all_can = true;
    state_->visit_all_of(id, [&](const auto& at) { all_can &= at.table->exchange != nullptr; });
    if (!all_can) return id;
  }
  return {};
}

void Journal::keep_aside(const void* owner) {
  const std::lock_guard lock{state_->quiescence.mutex};
  state_->aside.push_back(owner);
}

void Journal::withhold_lasting(const void* owner) {
  const std::lock_guard lock{state_->quiescence.mutex};
  state_->withheld.push_back(owner);
}

void Journal::unbind_lasting(const void* owner) {
  keep_aside(owner); // from a registrar that comes, and out of the way of its own return
  for (const auto& registration : state_->select([&](const auto& r) { return r.owner == owner; })) {
    state_->visit_all_of(registration->id, [&](const auto& registrar) {
      if (registrar.table->end_soon != nullptr) state_->unbind(*registration, registrar);
    });
  }
}

std::optional<std::string> Journal::exchange(
    const void* before, const void* after, const std::function<bool()>& still_wanted) {
  const auto gone = state_->select([&](const auto& r) { return r.owner == before; });
  const auto come = state_->select([&](const auto& r) { return r.owner == after; });
  const auto others_have_it = state_->is_withheld(after);
  std::optional<std::string> refusal;
  std::vector<State::Registrar> done;
  for (const auto& registrar : state_->all_registrars()) {
    state_->visit(registrar, [&](const auto& at) {
      if (others_have_it && !at.waits_for_flip()) return;
      sy_error error{.struct_size = sizeof(sy_error), .code = SY_OK, .text = {}};
      if (state_->exchange(at, gone, come, &error) == SY_OK) return done.push_back(at);
      refusal = "the provider of " + at.id + " says: " + std::string{said(error)};
    });
    if (refusal) break;
  }
  if (!refusal && still_wanted()) {
    state_->change_places(before, after);
    return std::nullopt;
  }
  for (const auto& registrar : done)
    state_->visit(registrar, [&](const auto& at) { state_->exchange_anyhow(at, come, gone); });
  return refusal.value_or("nobody waits for it any more");
}

std::vector<std::string> Journal::exchange_anyhow(const void* before, const void* after) {
  const auto gone = state_->select([&](const auto& r) { return r.owner == before; });
  const auto come = state_->select([&](const auto& r) { return r.owner == after; });
  const auto registrars = state_->all_registrars();
  state_->change_places(before, after); // first: one of them may hang while another comes
  std::vector<std::string> refused;
  for (const auto& registrar : registrars) {
    state_->visit(registrar, [&](const auto& at) {
      std::ranges::move(state_->exchange_anyhow(at, gone, come), std::back_inserter(refused));
    });
  }
  return refused;
}

void Journal::end_soon(const void* owner, std::uint32_t which) {
  state_->end_soon(state_->select([&](const auto& r) { return r.owner == owner; }), which);
}

sy_status Journal::add(
    const void* owner,
    std::string_view name,
    std::string_view id,
    std::string_view key,
    const void* entry,
    std::size_t entry_size,
    sy_registration** registration,
    sy_error* error) {
  std::uint32_t struct_size = 0;
  if (key.empty() || registration == nullptr || entry_size < sizeof(struct_size)) {
    return fail(error, SY_INVALID, "a registration has a key and an entry");
  }
  std::memcpy(&struct_size, entry, sizeof(struct_size));
  if (struct_size != entry_size) {
    return fail(error, SY_INVALID, "struct_size of the entry is not entry_size");
  }
  if (state_->is_closed(owner)) return fail(error, SY_CANCELLED, "the plugin stops");
  const auto aside = state_->is_aside(owner);
  const auto same = state_->select([&](const auto& r) {
    if (r.id != id || r.key != key) return false;
    return r.owner == owner || r.name != name || !(aside || state_->is_aside(r.owner));
  });
  if (!same.empty()) {
    return fail(
        error,
        SY_EXISTS,
        "\"" + std::string{key} + "\" is registered by plugin " + same.front()->name);
  }

  const auto* bytes = static_cast<const std::byte*>(entry);
  std::shared_ptr<sy_registration> made{new sy_registration{
      *this,
      state_->quiescence,
      owner,
      std::string{name},
      std::string{id},
      std::string{key},
      std::vector<std::byte>{bytes, bytes + entry_size}}};
  if (!aside) {
    if (const auto status = state_->bind_to_all(*made, error); status != SY_OK) return status;
  }
  {
    const std::lock_guard lock{state_->quiescence.mutex};
    if (std::ranges::find(state_->closed, owner) == state_->closed.end()) {
      *registration = state_->registrations.emplace_back(std::move(made)).get();
      return SY_OK;
    }
    state_->abandoned.push_back(made); // its owner was given up while a registrar took it
  }
  state_->take_out(*made);
  return fail(error, SY_CANCELLED, "the plugin stops");
}

bool Journal::remove(sy_registration* registration) {
  auto& state = *registration->journal.state_;
  {
    const std::lock_guard lock{state.quiescence.mutex};
    const auto same = [&](const auto& each) { return each.get() == registration; };
    if (std::erase_if(state.withdrawn, same) != 0) return true;
    if (std::ranges::any_of(state.stuck, same)) return !registration->in_use();
  }
  State::Registrations ended;
  const auto leaving = state.select([&](const auto& each) { return &each == registration; });
  return state.remove(leaving, ended, true).empty(); // it keeps the thread on which a drain asks
}

void Journal::wait_for_stuck(const sy_registration& registration) {
  std::unique_lock lock{state_->quiescence.mutex};
  const auto ended = [&] { return !registration.in_use(); };
  while (!state_->quiescence.wait_until(lock, Clock::now() + std::chrono::hours{1}, ended)) {
  }
}

std::vector<std::string> Journal::remove_all(const void* owner) {
  {
    const std::lock_guard lock{state_->quiescence.mutex};
    state_->closed.push_back(owner);
  }
  const auto all = state_->select([&](const auto& r) { return r.owner == owner; });
  return state_->remove(all, state_->withdrawn, false);
}

void Journal::forget(const void* owner) {
  const std::lock_guard lock{state_->quiescence.mutex};
  std::erase_if(state_->withdrawn, [&](const auto& each) { return each->owner == owner; });
  std::erase_if(
      state_->stuck, [&](const auto& each) { return each->owner == owner && !each->in_use(); });
  std::erase(state_->aside, owner);
  std::erase(state_->withheld, owner);
  std::erase(state_->closed, owner);
}

std::size_t Journal::running(const void* owner) const {
  const std::lock_guard lock{state_->quiescence.mutex};
  std::size_t calls = 0;
  for (const auto* list : {&state_->registrations, &state_->stuck}) {
    for (const auto& registration : *list) {
      if (registration->owner == owner) calls += registration->calls;
    }
  }
  return calls;
}

Account Journal::account(const void* owner) const {
  Account calls;
  for (const auto& each : state_->select([&](const auto& r) { return r.owner == owner; })) {
    const auto failed = each->failed.load();
    calls.taken += each->served + failed;
    calls.failed += failed;
  }
  return calls;
}

sy_status Journal::enter(sy_registration* registration) noexcept {
  registration->calls.fetch_add(1);
  if (registration->leaving) {
    registration->give_back();
    return SY_REVOKED;
  }
  return SY_OK;
}

void Journal::leave(sy_registration* registration) noexcept {
  registration->give_back();
}

const sy_journal& journal_table() noexcept {
  static constexpr sy_journal kTable{
      .struct_size = sizeof(sy_journal),
      .reserved = 0,
      .add =
          [](const sy_host* host,
             const char* interface_id,
             sy_string key,
             const void* entry,
             size_t entry_size,
             sy_registration** registration,
             sy_error* error) noexcept {
            auto& services = InstanceServices::of(host);
            const auto usable = services.may_use(interface_id, error);
            if (usable != SY_OK) return usable;
            return services.shared.journal.add(
                &services,
                services.plugin,
                interface_id,
                {key.data, key.size},
                entry,
                entry_size,
                registration,
                error);
          },
      .remove =
          [](sy_registration* registration) noexcept {
            if (!Journal::remove(registration)) registration->journal.wait_for_stuck(*registration);
          },
      .enter = Journal::enter,
      .leave = Journal::leave,
      .answered =
          [](sy_registration* registration, std::uint32_t failed) noexcept {
            (failed != 0 ? registration->failed : registration->served)
                .fetch_add(1, std::memory_order_relaxed);
          },
  };
  return kTable;
}

} // namespace switchyard::host
