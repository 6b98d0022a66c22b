#pragma once

#include <host/plugin/control_api.hpp>
#include <host/plugin/control_call.hpp>
#include <host/plugin/manifest.hpp>
#include <host/plugin/refusal.hpp>
#include <host/services/instance_services.hpp>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace switchyard::host {

/// What ties an instance to other plugins: the interfaces that it provides, and what it has
/// registered with theirs. The thread of Instance.
class InstanceInterfaces {
public:
  /// All outlive this. `owner`: what the instance is known by as a registrant.
  InstanceInterfaces(
      const ControlCaller& call, const ControlApi& plugin, const InstanceServices& owner)
      : call_{call}, plugin_{plugin}, owner_{owner} {}

  /// Takes the tables of `provided` from it and binds what others have registered with them,
  /// besides the generation that has it now.
  [[nodiscard]] OrRefusal<void> provide(const std::vector<ProvidedInterface>& provided);

  /// What provide() could not bind, a clause each.
  [[nodiscard]] const std::vector<std::string>& unbound() const noexcept { return unbound_; }

  /// From now on leases lead to it. On failure some may do so already.
  [[nodiscard]] OrRefusal<void> publish();

  /// No new lease leads to it, also where nobody has taken its place; until publish().
  void suspend();

  /// Exchanges what it has registered with others for what `before` has, in one step of each of
  /// them; null: for nothing. On failure nothing has changed.
  [[nodiscard]] OrRefusal<void> take_registrations(const InstanceInterfaces* before);

  /// The way back. What fails on it is logged.
  void take_registrations_back(const InstanceInterfaces& from);

  /// How many calls of others run through what it has registered with them. Any thread.
  [[nodiscard]] std::size_t calls() const;

  /// Tells these calls that their end is wanted soon. `which` as sy_registrar.end_soon. Nothing is
  /// done while a provider hangs in an earlier one.
  void end_calls_soon(std::uint32_t which);

  /// As Journal::unbind_lasting.
  void unbind_lasting();

  /// Takes back what others could reach it by, and what it has registered with them. A clause when
  /// that did not end in time.
  [[nodiscard]] std::optional<std::string> withdraw();

  /// The same of one that nobody may call any more, without waiting for who still does.
  void cut_off();

private:
  /// An interface that it provides, as query() gave it.
  struct Given {
    std::string id;
    const void* table;
    std::uint32_t minor;
  };

  OrRefusal<void> take_table(const ProvidedInterface& provided);
  [[nodiscard]] OrRefusal<void> attach(const std::string& id, const sy_registrar* registrar);
  std::optional<std::string> remove_registrations(std::vector<Given> ended);

  const ControlCaller& call_;
  const ControlApi& plugin_;
  const InstanceServices& owner_;
  std::vector<Given> given_;
  std::vector<std::string> unbound_;
  /// Of the last end_soon() that was given up; null when none was.
  std::shared_ptr<std::atomic<bool>> late_has_returned_;
};

} // namespace switchyard::host
