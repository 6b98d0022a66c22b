#pragma once

#include <switchyard/metrics.hpp>

namespace switchyard::catalog {

/// What the plugin counts. Made in init(). Any thread.
struct Metrics {
  explicit Metrics(const Host& host)
      : forwarded{host, "forwarded_total", "Times a call was sent on to the leader"},
        herd_reads{host, "herd_reads_total", "Long reads, each for all who wait with its request"},
        no_leader{host, "no_leader_total", "Calls that have waited for a leader in vain"},
        sessions_expired{
            host, "sessions_expired_total", "Sessions that this leader has ended for their TTL"},
        blocking_queries{host, "blocking_queries", "Reads that wait here for something new"} {}

  Counter forwarded, herd_reads, no_leader, sessions_expired;
  Gauge blocking_queries;
};

} // namespace switchyard::catalog
