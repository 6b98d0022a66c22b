#include <host/plugin/instance_interfaces.hpp>

#include <atomic>
#include <memory>
#include <utility>

namespace switchyard::host {
namespace {

using enum RefusalCode;

} // namespace

OrRefusal<void> InstanceInterfaces::provide(const std::vector<ProvidedInterface>& provided) {
  for (const auto& each : provided) {
    if (auto taken = take_table(each); !taken) return taken;
  }
  return {};
}

OrRefusal<void> InstanceInterfaces::take_table(const ProvidedInterface& provided) {
  if (owner_.shared.interfaces.knows(provided.interface, plugin_.instance()))
    return refuse(SameInstance, owner_.plugin, {provided.interface});
  const auto table = std::make_shared<const void*>();
  auto queried = call_(
      "query()",
      [table, id = provided.interface, api = &plugin_.table(), of = plugin_.instance()](sy_error*) {
        *table = api->query(of, id.c_str());
        return SY_OK;
      });
  if (!queried) return queried;
  if (*table == nullptr) return refuse(InterfaceMissing, owner_.plugin, {provided.interface});
  if (provided.registrar) {
    const auto* registrar = static_cast<const sy_registrar*>(*table);
    if (auto bound = attach(provided.interface, registrar); !bound) return bound;
  }
  given_.push_back({provided.interface, *table, provided.minor});
  return {};
}

/// A call of its own: a query() that returns late is to make nobody a registrar.
OrRefusal<void> InstanceInterfaces::attach(const std::string& id, const sy_registrar* registrar) {
  auto& journal = owner_.shared.journal;
  const auto refused = std::make_shared<std::vector<std::string>>();
  auto bound =
      call_("bind()", [refused, id, registrar, &journal, of = plugin_.instance()](sy_error*) {
        *refused = journal.attach(id, registrar, of);
        return SY_OK;
      });
  if (!bound) {
    journal.abandon(id, plugin_.instance());
    return bound;
  }
  for (const auto& clause : *refused) {
    unbound_.push_back(id + ' ' + clause);
    owner_.shared.log.write(
        owner_.plugin, SY_LOG_ERROR, "registration refused interface=" + unbound_.back());
  }
  return {};
}

OrRefusal<void> InstanceInterfaces::publish() {
  const auto deadline = Interfaces::Clock::now() + call_.limit;
  for (const auto& [id, table, minor] : given_) {
    const auto users =
        owner_.shared.interfaces.publish(id, table, plugin_.instance(), deadline, minor);
    if (!users.empty()) return refuse(LeaseHeld, owner_.plugin, {id, users.front()});
  }
  return {};
}

void InstanceInterfaces::suspend() {
  for (const auto& each : given_)
    owner_.shared.interfaces.suspend(each.id, plugin_.instance());
}

OrRefusal<void> InstanceInterfaces::take_registrations(const InstanceInterfaces* before) {
  auto* const journal = &owner_.shared.journal;
  const void* const giver = before == nullptr ? nullptr : &before->owner_;
  // No registrar is called then: a flip need not wait until the control thread has a processor.
  if (journal->registrations_of(giver).empty() && journal->registrations_of(&owner_).empty()) {
    static_cast<void>(journal->exchange(giver, &owner_));
    return {};
  }
  const auto clause = std::make_shared<std::optional<std::string>>();
  const auto decided = std::make_shared<std::atomic_flag>(); // by its end, or by its limit
  const auto exchanged = call_(
      "its provider's exchange()",
      [clause, decided, giver, after = &owner_, journal](sy_error*) -> sy_status {
        *clause = journal->exchange(giver, after, [&] { return !decided->test_and_set(); });
        return SY_OK;
      });
  if (!exchanged) return decided->test_and_set() ? OrRefusal<void>{} : exchanged; // or just in time
  if (*clause) return refuse(NotExchanged, owner_.plugin, {**clause});
  return {};
}

void InstanceInterfaces::take_registrations_back(const InstanceInterfaces& from) {
  const auto& known = owner_.shared.journal;
  if (known.registrations_of(&from.owner_).empty() && known.registrations_of(&owner_).empty())
    return static_cast<void>(take_registrations(&from)); // which calls nobody
  const auto refused = std::make_shared<std::vector<std::string>>();
  const auto exchanged = call_(
      "its provider's exchange()",
      [refused, giver = &from.owner_, after = &owner_, journal = &owner_.shared.journal](
          sy_error*) -> sy_status {
        *refused = journal->exchange_anyhow(giver, after);
        return SY_OK;
      });
  const auto& log = owner_.shared.log;
  if (!exchanged) return log.write(owner_.plugin, SY_LOG_ERROR, exchanged.error().text);
  for (const auto& clause : *refused)
    log.write(owner_.plugin, SY_LOG_ERROR, "registration refused " + clause);
}

std::size_t InstanceInterfaces::calls() const {
  return owner_.shared.journal.running(&owner_);
}

void InstanceInterfaces::end_calls_soon(std::uint32_t which) {
  // Each further one would cost a thread, and the time to give that up.
  if (late_has_returned_ && !*late_has_returned_) return;
  const auto returned = std::make_shared<std::atomic<bool>>(false);
  const auto told = call_(
      "its provider's end_soon()",
      [which, returned, owner = &owner_, journal = &owner_.shared.journal](sy_error*) -> sy_status {
        journal->end_soon(owner, which);
        *returned = true;
        return SY_OK;
      });
  if (told) return;
  if (told.error().code == CallHung) late_has_returned_ = returned;
  owner_.shared.log.write(owner_.plugin, SY_LOG_ERROR, told.error().text);
}

void InstanceInterfaces::unbind_lasting() {
  const auto unbound = call_(
      "unbind()", [owner = &owner_, journal = &owner_.shared.journal](sy_error*) -> sy_status {
        journal->unbind_lasting(owner);
        return SY_OK;
      });
  if (!unbound) owner_.shared.log.write(owner_.plugin, SY_LOG_ERROR, unbound.error().text);
}

std::optional<std::string> InstanceInterfaces::withdraw() {
  const auto deadline = Interfaces::Clock::now() + call_.limit;
  for (const auto& [id, table, minor] : given_) {
    const auto users = owner_.shared.interfaces.revoke(id, plugin_.instance(), deadline);
    if (!users.empty()) return users.front() + " does not let go of " + id;
  }
  if (!owner_.shared.journal.registrations_of(&owner_).empty()) { // it may have had no drain
    unbind_lasting();
    if (calls() != 0) end_calls_soon(SY_END_NOW);
  }
  return remove_registrations(std::exchange(given_, {}));
}

void InstanceInterfaces::cut_off() {
  for (const auto& [id, table, minor] : std::exchange(given_, {})) {
    static_cast<void>(
        owner_.shared.interfaces.revoke(id, plugin_.instance(), Interfaces::Clock::now()));
    owner_.shared.journal.abandon(id, plugin_.instance());
  }
  static_cast<void>(remove_registrations({}));
}

/// Unbinds what others have registered with `ended`, and removes what it has registered itself.
std::optional<std::string> InstanceInterfaces::remove_registrations(std::vector<Given> ended) {
  const auto left = std::make_shared<std::optional<std::string>>();
  const auto gone = std::make_shared<const std::vector<Given>>(std::move(ended));
  const auto removed = call_(
      "unbind()",
      [left,
       gone,
       provider = plugin_.instance(),
       owner = &owner_,
       journal = &owner_.shared.journal](sy_error*) -> sy_status {
        for (const auto& [id, table, minor] : *gone) {
          if (!journal->detach(id, provider))
            *left = "a call of its registrar of " + id + " does not return";
        }
        if (const auto calls = journal->remove_all(owner); !calls.empty())
          *left = "a call to \"" + calls.front() + "\" does not end";
        return SY_OK;
      });
  if (!removed) {
    for (const auto& [id, table, minor] : *gone) // or who registers next would call what hangs
      owner_.shared.journal.abandon(id, plugin_.instance());
    return removed.error().text;
  }
  return *left;
}

} // namespace switchyard::host
