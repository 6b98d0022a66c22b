#pragma once

namespace switchyard::host {

/// While it lives, the calling thread has the lowest real-time priority (sched(7), SCHED_FIFO): no
/// ordinary thread takes its processor. For microseconds of the host's own code; threads that are
/// started meanwhile are ordinary ones.
///
/// Nothing changes where the process may not (it needs RLIMIT_RTPRIO of 1, or CAP_SYS_NICE), nor
/// where the operator has chosen a policy or a nice value for the server.
class RealTime {
public:
  RealTime() noexcept;
  ~RealTime();

  RealTime(const RealTime&) = delete;
  RealTime& operator=(const RealTime&) = delete;

  /// Whether it has changed anything.
  [[nodiscard]] bool raised() const noexcept { return raised_; }

private:
  const bool raised_;
};

} // namespace switchyard::host
