#pragma once

#include <proto/consul/health.hpp>

#include <consul/service.pb.h>

namespace switchyard::consul {

/// An instance with its node and checks as gRPC has it. What it may leave out is there, empty:
/// Consul's agents look into it. Output and notes of checks lose what is no UTF-8.
[[nodiscard]] hashicorp::consul::internal::service::CheckServiceNode
message_of(const CheckServiceNode& instance);

/// The other way round, as far as a catalog of Consul 1.8.7 has a place for it: node and service
/// are always there, definitions of checks and upstreams of proxies never.
[[nodiscard]] CheckServiceNode
instance_of(const hashicorp::consul::internal::service::CheckServiceNode& message);

} // namespace switchyard::consul
