#pragma once

#include <plugins/catalog/store/store.hpp>
#include <proto/consul/node.hpp>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace switchyard::catalog::nodes {

// The table of nodes. What a change of one means for everything else: registration.hpp.

[[nodiscard]] std::string key_of(std::string_view node);

[[nodiscard]] std::optional<consul::Node> get(const Reader& reader, std::string_view node);

[[nodiscard]] bool exists(const Reader& reader, std::string_view node);

[[nodiscard]] std::optional<consul::Node> get_by_id(const Reader& reader, std::string_view id);

/// By its name, or by the beginning of an id that only one node has.
[[nodiscard]] std::optional<consul::Node>
look_up(const Reader& reader, std::string_view name_or_id);

/// What look_up has looked at, beside the name: the ids that begin so. Nothing if `id` is no
/// beginning of one.
[[nodiscard]] std::optional<std::string> prefix_of_id(std::string_view id);

/// All of them, by name.
[[nodiscard]] std::vector<consul::Node> list(const Reader& reader);

/// Puts `node` with the indexes that it says, in the place of the one of that name.
void store(Transaction& transaction, const consul::Node& node);

void remove(Transaction& transaction, const consul::Node& node);

} // namespace switchyard::catalog::nodes
