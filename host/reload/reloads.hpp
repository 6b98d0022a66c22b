#pragma once

#include <host/control/reply.hpp>
#include <host/reload/reading.hpp>
#include <host/reload/surroundings.hpp>

#include <memory>

namespace switchyard::host {

/// Makes a running server follow its configuration file: one transaction over everything that
/// differs. What fails before the flip leaves all as it was; at the flip everything changes at
/// once. One thread: that of the context. A step blocks it, for as long as the limits allow;
/// between the steps other requests are answered. Shapes: host/control/README.md.
class Reloads {
public:
  explicit Reloads(ReloadSurroundings surroundings);
  ~Reloads();
  Reloads(const Reloads&) = delete;
  Reloads& operator=(const Reloads&) = delete;

  /// Begins one. With `dry_run` it ends before anything of it runs in this process. The reply says
  /// the phases that have passed, and is answered after the flip, or as soon as it fails.
  [[nodiscard]] ControlReply reload(Swapped swapped, bool dry_run);

  [[nodiscard]] bool under_way() const noexcept;

  /// The server stops: what has not been flipped is given up.
  void end();

private:
  struct State;
  class Reload;
  std::unique_ptr<State> state_;
};

} // namespace switchyard::host
