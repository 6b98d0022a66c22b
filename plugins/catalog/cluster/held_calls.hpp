#pragma once

#include <switchyard/interfaces.hpp>
#include <switchyard/netrpc/endpoints.h>

#include <plugins/catalog/cluster/outstanding.hpp>
#include <plugins/catalog/query/call.hpp>

#include <functional>
#include <mutex>
#include <span>
#include <string_view>
#include <vector>

namespace switchyard::catalog {

/// Calls that come while another version of the plugin takes the state over. They wait, and are
/// then made once more in this process, where whoever has the state answers them. Any thread.
class HeldCalls {
public:
  /// `outstanding` outlives this.
  HeldCalls(const Host& host, Outstanding& outstanding)
      : outstanding_{outstanding}, endpoints_{host, SY_NETRPC_ENDPOINTS} {}

  /// From now on calls wait.
  void hold();

  /// Makes those anew that wait. One that comes back, as this version is still the one that is
  /// called, waits again.
  void pass_on();

  /// Calls wait no more.
  void end();

  /// Takes a call that finds no state here. It fails, unless calls wait. A query that `blocks` is
  /// made anew as one that does not, for nothing could end it early; it takes no place from others,
  /// as it would have waited here anyway.
  void take(CallPointer call, bool blocks = false);

  /// As sy_netrpc_done. Any thread.
  using Done =
      std::function<void(sy_status status, std::string_view error, std::span<const std::byte>)>;

  /// Makes a call in this process, where it waits as one of a client does. `done` may come from
  /// inside; false, and it does not come, when nobody can be called.
  bool invoke(std::string_view method, std::span<const std::byte> body, Done done);

private:
  struct Invoked;

  void pass(const CallPointer& call, std::span<const std::byte> body);
  static void answered(void* context, sy_status status, sy_string error, sy_bytes reply);

  Outstanding& outstanding_;
  const InterfaceHandle<sy_netrpc_endpoints> endpoints_;
  std::mutex mutex_;
  bool waits_ = false;
  std::vector<CallPointer> calls_;
  std::vector<CallPointer> queries_;
};

} // namespace switchyard::catalog
