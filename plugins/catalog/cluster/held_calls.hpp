#pragma once

#include <switchyard/netrpc/invoker.hpp>
#include <switchyard/outstanding.hpp>

#include <plugins/catalog/query/call.hpp>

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
      : outstanding_{outstanding}, netrpc_{host} {}

  /// From now on calls wait.
  void hold();

  /// Makes those anew that wait. One that comes back, as this version is still the one that is
  /// called, waits again. Takes as long as the short reads among them, and their callers.
  void pass_on();

  /// No more calls wait. Those that do are left for pass_on().
  void end();

  /// Takes a call that finds no state here. It fails, unless calls wait. A query that `blocks` is
  /// made anew as one that does not, for nothing could end it early; it takes no place from others,
  /// as it would have waited here anyway.
  void take(CallPointer call, bool blocks = false);

  /// Makes a call in this process, where it waits as one of a client does. `done` may come from
  /// inside; false, and it does not come, when nobody can be called.
  bool invoke(std::string_view method, std::span<const std::byte> body, NetrpcInvoker::Done done);

  /// Whether netrpc takes no call any more: the server ends, or has lost that plugin.
  [[nodiscard]] bool netrpc_drains() const;

private:
  void pass(const CallPointer& call, std::span<const std::byte> body);

  Outstanding& outstanding_;
  const NetrpcInvoker netrpc_;
  std::mutex mutex_;
  bool waits_ = false;
  std::vector<CallPointer> calls_;
  std::vector<CallPointer> queries_;
  std::size_t passed_queries_ = 0; ///< since hold(); one that comes back does so as a call
};

} // namespace switchyard::catalog
