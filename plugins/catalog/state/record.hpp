#pragma once

#include <switchyard/failure.hpp>

#include <plugins/catalog/store/key.hpp>
#include <plugins/catalog/store/store.hpp>
#include <proto/consul/groups.hpp>
#include <proto/consul/structure.hpp>

#include <concepts>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace switchyard::catalog {

// A structure in the store: its ModifyIndex in eight bytes, then the structure as it goes over the
// wire.

/// The largest command, and the largest object of a state, are parts of 256 MiB: what raft's log
/// has taken is applied, whatever its size. So are lists: an endpoint has let those of a request of
/// 64 MiB take 17 times that, and the command that it made of them may be shorter.
inline constexpr msgpack::Limits kStateLimits{
    .bytes_max = 272U << 20, .list_bytes = std::size_t{17} * (64U << 20)};

template <class Type>
concept Recorded = consul::Structured<Type> && std::derived_from<Type, consul::RaftIndex>;

/// The structure's bytes in a record.
[[nodiscard]] inline std::span<const std::byte> object_of(std::string_view record) noexcept {
  return std::as_bytes(std::span{record}.subspan(std::min<std::size_t>(8, record.size())));
}

/// Throws Failure when the bytes are none: the disk has changed them.
template <Recorded Type>
[[nodiscard]] Type read_record(std::string_view record) {
  auto object = consul::decode<Type>(object_of(record), kStateLimits);
  if (!object) {
    throw Failure{SY_INVALID, "a record of the state is damaged: " + object.error().message()};
  }
  return *std::move(object);
}

template <Recorded Type>
[[nodiscard]] std::optional<Type> find(const Reader& reader, std::string_view key) {
  std::string record;
  if (!reader.get(key, record)) return std::nullopt;
  return read_record<Type>(record);
}

/// In the order of their keys.
template <Recorded Type>
[[nodiscard]] std::vector<Type> read_all(const Reader& reader, std::string_view prefix) {
  std::vector<Type> all;
  reader.scan(prefix, [&](std::string_view, std::string_view record) {
    all.push_back(read_record<Type>(record));
    return true;
  });
  return all;
}

/// What follows `prefix` in the keys that begin with it, in their order.
[[nodiscard]] inline std::vector<std::string>
keys_below(const Reader& reader, std::string_view prefix) {
  std::vector<std::string> keys;
  reader.scan(prefix, [&](std::string_view key, std::string_view) {
    keys.emplace_back(key.substr(prefix.size()));
    return true;
  });
  return keys;
}

template <Recorded Type>
void put(Transaction& transaction, std::string_view key, const Type& object) {
  auto record = encode_index(object.modify_index);
  std::vector<std::byte> bytes;
  consul::encode(object, bytes);
  record.append(reinterpret_cast<const char*>(bytes.data()), bytes.size());
  transaction.put(key, record);
}

/// Puts `object` with its indexes: made now, or when `before` was. False, and nothing is written,
/// when it says no other than `before`: then it gets the indexes of that one.
template <Recorded Type>
bool upsert(
    Transaction& transaction,
    std::string_view key,
    std::uint64_t index,
    const std::optional<Type>& before,
    Type& object) {
  object.create_index = before ? before->create_index : index;
  object.modify_index = before ? before->modify_index : index;
  if (before && *before == object) return false;
  object.modify_index = index;
  put(transaction, key, object);
  return true;
}

} // namespace switchyard::catalog
