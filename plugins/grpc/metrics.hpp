#pragma once

#include <switchyard/metrics.hpp>

namespace switchyard::grpc {

/// What the plugin counts, as the host keeps it. Any thread.
class Metrics {
public:
  /// Declares them; throws Failure. [control], in init()
  explicit Metrics(const Host& host)
      : calls_{host, "calls_total", "Calls answered"},
        failures_{host, "failures_total", "Calls with another status than OK"},
        calls_running_{host, "calls", "Calls in progress"},
        connections_{host, "connections", "Connections behind the walker"},
        direct_{host, "direct_total", "Connections handed over to gRPC"},
        floods_{host, "floods_total", "Connections cut for a flood"},
        violations_{host, "violations_total", "Connections cut for breaking HTTP/2"} {}

  void call_began() const noexcept { calls_running_.add(1); }

  /// `failed`: with another status than OK.
  void call_ended(bool failed) const noexcept {
    calls_running_.add(-1);
    calls_.add(1);
    if (failed) failures_.add(1);
  }

  /// To a method that is not there, or not for its caller.
  void call_refused() const noexcept {
    calls_.add(1);
    failures_.add(1);
  }

  void connection_began() const noexcept { connections_.add(1); }

  void connection_ended() const noexcept { connections_.add(-1); }

  void connection_handed_over() const noexcept { direct_.add(1); }

  /// Ended by the frame walker.
  void cut_for_flood() const noexcept { floods_.add(1); }

  void cut_for_violation() const noexcept { violations_.add(1); }

private:
  Counter calls_;
  Counter failures_;
  Gauge calls_running_;
  Gauge connections_;
  Counter direct_;
  Counter floods_;
  Counter violations_;
};

} // namespace switchyard::grpc
