#pragma once

#include <switchyard/host.hpp>
#include <switchyard/visitors.hpp>

namespace switchyard::grpc {

struct Config;
class InflationBudget;
class LiveCalls;
class Metrics;
class Peers;
class ServiceTable;

/// What all calls of an instance share.
struct CallEnvironment {
  Host host;
  const sy_loops& loops;
  const ServiceTable& services;
  const Peers& peers;
  const Metrics& metrics;
  LiveCalls& live;
  Visitors& threads;
  InflationBudget& inflation;
  const Config& config;
};

} // namespace switchyard::grpc
