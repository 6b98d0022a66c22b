#pragma once

#include <switchyard/metrics.hpp>

#include <cstdint>
#include <utility>

namespace switchyard::netrpc {

/// What the plugin counts, as the host keeps it. Made in init().
struct Metrics {
  /// Throws Failure.
  explicit Metrics(const Host& host)
      : requests{host, "requests_total", "Requests answered or dropped"},
        errors{host, "errors_total", "Requests answered with an error text"},
        dropped{host, "dropped_total", "Answers dropped as their connection held too many"},
        repeated{host, "repeated_total", "Reads made again, as their answers had found no room"},
        sessions{host, "sessions", "Connections from clients"},
        streams{host, "streams", "Conversations with clients"},
        client_calls{host, "client_calls_total", "Calls of other servers"},
        client_sessions{host, "client_sessions", "yamux sessions with other servers"} {}

  Counter requests;
  Counter errors;
  Counter dropped;
  Counter repeated;
  Gauge sessions;
  Gauge streams;
  Counter client_calls;
  Gauge client_sessions;
};

/// What one loop has counted since it last told the host, so that a request costs no atomic
/// operation. [loop]
class Count {
public:
  explicit Count(const Metrics& metrics) noexcept : metrics_{metrics} {}

  /// Adds to the metrics and begins at 0 again.
  void publish() noexcept {
    add(metrics_.requests, requests);
    add(metrics_.errors, errors);
    add(metrics_.dropped, dropped);
    add(metrics_.repeated, repeated);
    add(metrics_.sessions, sessions);
    add(metrics_.streams, streams);
    add(metrics_.client_calls, client_calls);
    add(metrics_.client_sessions, client_sessions);
  }

  std::int32_t requests = 0;
  std::int32_t errors = 0;
  std::int32_t dropped = 0;
  std::int32_t repeated = 0;
  std::int32_t sessions = 0;
  std::int32_t streams = 0;
  std::int32_t client_calls = 0;
  std::int32_t client_sessions = 0;

private:
  static void add(const auto& metric, std::int32_t& amount) noexcept {
    if (amount != 0) metric.add(std::exchange(amount, 0));
  }

  const Metrics& metrics_;
};

} // namespace switchyard::netrpc
