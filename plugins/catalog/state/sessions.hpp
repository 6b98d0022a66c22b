#pragma once

#include <plugins/catalog/store/store.hpp>
#include <proto/consul/session.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace switchyard::catalog::sessions {

// Sessions, and what becomes of the locks of one that ends. Each change happens at one index of the
// log.

/// Whatever a session asks for. Source: Consul 1.8.7.
inline constexpr std::chrono::nanoseconds kLockDelayMax = std::chrono::seconds{60};

/// Told of each key that nobody may lock for `delay`, as the session that had it was ended.
using Delayed = std::function<void(const std::string& key, std::chrono::nanoseconds delay)>;

[[nodiscard]] std::string key_of(std::string_view id);

/// Throws Refusal when `id` has not the form of a UUID.
[[nodiscard]] std::optional<consul::Session> get(const Reader& reader, std::string_view id);

/// All of them, by id.
[[nodiscard]] std::vector<consul::Session> list(const Reader& reader);

[[nodiscard]] std::vector<consul::Session>
list_of_node(const Reader& reader, std::string_view node);

/// With which the keys begin of what that list is made of.
[[nodiscard]] std::string prefix_of_node(std::string_view node);

/// Puts a session, whose id has been chosen. Throws Refusal when its node or one of its checks is
/// not there, or the check critical.
void create(Transaction& transaction, std::uint64_t index, consul::Session& session);

/// Ends a session: its locks are released or their keys deleted. Does nothing when there is none.
void destroy(
    Transaction& transaction, std::uint64_t index, std::string_view id, const Delayed& delayed);

/// Removes a session and leaves its locks to it, as a transaction does. Throws Refusal when there
/// is none.
void erase(Transaction& transaction, std::uint64_t index, std::string_view id);

/// Ends those of a node that goes.
void destroy_of_node(
    Transaction& transaction, std::uint64_t index, std::string_view node, const Delayed& delayed);

/// Ends those that depend on a check that goes or has turned critical.
void destroy_of_check(
    Transaction& transaction,
    std::uint64_t index,
    std::string_view node,
    std::string_view check,
    const Delayed& delayed);

/// As a snapshot has it, with its indexes.
void restore(Transaction& transaction, const consul::Session& session);

} // namespace switchyard::catalog::sessions
