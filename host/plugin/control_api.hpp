#pragma once

#include <switchyard/plugin.h>

#include <host/plugin/control_call.hpp>
#include <host/plugin/drain_end.hpp>
#include <host/plugin/handed_over.hpp>
#include <host/plugin/refusal.hpp>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace switchyard::host {

/// The [control] functions of a plugin's instance, as sdk/ABI.md orders them. Each refuses as
/// control_call() does; after CallHung nothing more may be asked of the plugin.
class ControlApi {
public:
  /// `call` and `table` outlive this. `instance` is what init() finds: null, or the one of a plugin
  /// that runs in a process of its own.
  ControlApi(const ControlCaller& call, const sy_plugin& table, sy_instance* instance)
      : call_{call}, table_{&table}, instance_{instance} {}

  [[nodiscard]] OrRefusal<void> init(const sy_host& host, std::string config);
  [[nodiscard]] OrRefusal<void> start();
  [[nodiscard]] OrRefusal<void> activate();
  [[nodiscard]] OrRefusal<void> take_over(std::shared_ptr<const HandedOver> state);
  [[nodiscard]] OrRefusal<std::shared_ptr<const HandedOver>> quiesce(std::uint32_t version);
  [[nodiscard]] OrRefusal<void> health();

  /// health() without waiting, unless the control thread has work or an answer is still to be
  /// taken. While it is overdue the other functions here are refused as CallHung.
  void ask_for_health();

  /// Waits until the control thread is free, of whatever plugin; whether that answer is overdue.
  [[nodiscard]] bool health_overdue();

  /// Its answer, once; nothing while it is within its limit, and CallHung as long as it is overdue.
  [[nodiscard]] std::optional<OrRefusal<void>> take_health();

  /// `deadline` as sy_loops.now(). The plugin may reach `end` until it is destroyed.
  [[nodiscard]] OrRefusal<void> drain(std::uint64_t deadline, std::shared_ptr<DrainEnd> end);

  // These three call nothing when init has made no instance.
  [[nodiscard]] OrRefusal<void> abort_all();
  [[nodiscard]] OrRefusal<void> stop();
  [[nodiscard]] OrRefusal<void> destroy();

  [[nodiscard]] const sy_plugin& table() const noexcept { return *table_; }

  /// Null unless init() has succeeded, and after destroy().
  [[nodiscard]] sy_instance* instance() const noexcept { return instance_; }

private:
  OrRefusal<void> call(const char* function, std::function<sy_status(sy_error* error)> body);
  [[nodiscard]] std::function<sy_status(sy_error* error)> health_call() const;

  const ControlCaller& call_;
  const sy_plugin* const table_;
  sy_instance* instance_;
  std::optional<BegunCall> asked_; ///< for its health
};

} // namespace switchyard::host
