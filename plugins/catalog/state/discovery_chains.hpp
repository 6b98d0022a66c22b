#pragma once

#include <plugins/catalog/store/store.hpp>
#include <proto/consul/config_entry.hpp>

#include <string_view>

namespace switchyard::catalog::discovery_chains {

/// Throws Refusal, with Consul's sentence, when discovery chains or gateways that can be would no
/// longer be: if `entry` took the place of the one of its kind with that name, or, where `entry` is
/// null, if that one were gone.
void check_change(
    const Reader& reader,
    std::string_view kind,
    std::string_view name,
    const consul::Object* entry);

/// True when check_change() of the same would take seconds. To be asked before the change is in a
/// log: what is there, every version has to take.
[[nodiscard]] bool is_costly(
    const Reader& reader,
    std::string_view kind,
    std::string_view name,
    const consul::Object* entry);

} // namespace switchyard::catalog::discovery_chains
