#pragma once

#include <plugins/catalog/store/store.hpp>
#include <proto/consul/service.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace switchyard::catalog::services {

// The table of instances of services, and the indexes that queries for one service go by.

struct Instance {
  std::string node; ///< its name, folded
  consul::NodeService service;
};

[[nodiscard]] std::optional<consul::NodeService>
get(const Reader& reader, std::string_view node, std::string_view id);

/// Of one node, by id.
[[nodiscard]] std::vector<consul::NodeService>
list_of_node(const Reader& reader, std::string_view node);

/// Of one name, by node and id.
[[nodiscard]] std::vector<Instance> list_of_name(const Reader& reader, std::string_view name);

/// What speaks Connect for a service: its proxies, and instances that do so themselves.
[[nodiscard]] std::vector<Instance> list_connected(const Reader& reader, std::string_view name);

/// All of them, by node and id.
[[nodiscard]] std::vector<consul::NodeService> list(const Reader& reader);

// With which the keys begin of what those lists are made of.
[[nodiscard]] std::string prefix_of_node(std::string_view node);
[[nodiscard]] std::string prefix_of_name(std::string_view name);
[[nodiscard]] std::string prefix_of_connected(std::string_view name);

/// As "service.<name>": when something changed that answers about the service hold.
[[nodiscard]] std::string index_name(std::string_view name);

/// The same of all services of a kind, their nodes and their checks.
[[nodiscard]] std::string kind_index_name(std::string_view kind);

/// Puts an instance. Throws Refusal when there is no such node or the metadata is not allowed.
void upsert(
    Transaction& transaction,
    std::uint64_t index,
    std::string_view node,
    consul::NodeService service);

/// Removes an instance, but not its checks.
void remove(
    Transaction& transaction,
    std::uint64_t index,
    std::string_view node,
    const consul::NodeService& service);

/// Something changed that answers about the service hold.
void touch(Transaction& transaction, std::uint64_t index, const consul::NodeService& service);

/// As touch, for every service of a node.
void touch_node(Transaction& transaction, std::uint64_t index, std::string_view node);

/// Notes a change of the service that touch() is not for: kRenamedIndexPrefix.
void touch_aside(Transaction& transaction, std::uint64_t index, std::string_view name);

/// As a snapshot has it, with its indexes.
void restore(Transaction& transaction, std::string_view node, const consul::NodeService& service);

} // namespace switchyard::catalog::services
