#pragma once

#include <proto/consul/groups.hpp>
#include <proto/consul/structure.hpp>
#include <proto/consul/value.hpp>

#include <string_view>

namespace switchyard::consul {

// Go marshals the bodies below itself: one string, and in it several objects one after the other.
// What an entry holds depends on its kind; here it is one object, as it came.

/// ConfigEntry.Get and List.
struct ConfigEntryQuery : QueryOptions {
  std::string kind;
  std::string name; ///< empty in a List
  std::string datacenter;

  static Structure structure();
  friend bool operator==(const ConfigEntryQuery&, const ConfigEntryQuery&) = default;
};

/// ConfigEntry.Apply and Delete, and the command that follows from them.
struct ConfigEntryRequest : WriteRequest {
  std::string kind; ///< of the entry; stands before the rest
  std::string op;   ///< "upsert", "upsert-cas" or "delete"
  std::string datacenter;
  Object entry;

  friend bool operator==(const ConfigEntryRequest&, const ConfigEntryRequest&) = default;
};

/// An entry with the kind that it is of.
struct ConfigEntry {
  std::string kind;
  Object entry;

  friend bool operator==(const ConfigEntry&, const ConfigEntry&) = default;
};

/// The reply of Get.
struct ConfigEntryResponse : QueryMeta {
  std::optional<ConfigEntry> entry; ///< nothing: there is none

  friend bool operator==(const ConfigEntryResponse&, const ConfigEntryResponse&) = default;
};

/// The reply of List.
struct IndexedConfigEntries : QueryMeta {
  std::string kind;
  List<Object> entries;

  friend bool operator==(const IndexedConfigEntries&, const IndexedConfigEntries&) = default;
};

/// The reply of ListAll.
struct IndexedGenericConfigEntries : QueryMeta {
  std::vector<ConfigEntry> entries;

  friend bool
  operator==(const IndexedGenericConfigEntries&, const IndexedGenericConfigEntries&) = default;
};

/// What entries of all kinds say.
struct ConfigEntryHead : RaftIndex {
  std::string name;

  static Structure structure();
  friend bool operator==(const ConfigEntryHead&, const ConfigEntryHead&) = default;
};

/// True for the seven kinds of Consul 1.8.7 and for "exported-services".
[[nodiscard]] bool is_config_entry_kind(std::string_view kind) noexcept;

/// Appends what is wrong with the Meta of an entry or of an intention, in Consul's words.
void check_meta(const Map<std::string>& meta, std::vector<std::string>& errors);

/// Why no entry of any kind may have that Meta, in Consul's words; empty if it may.
[[nodiscard]] std::string refuse_meta(const Map<std::string>& meta);

/// Of an entry of any kind: a map, or a string with one in it. Like decode for a structure.
[[nodiscard]] boost::system::result<ConfigEntryHead>
decode_config_entry_head(std::span<const std::byte> entry, const msgpack::Limits& limits = {});

/// An entry whose head decodes, with other indexes.
[[nodiscard]] Object with_indexes(std::span<const std::byte> entry, const RaftIndex& indexes);

/// Like decode and encode for a structure (structure.hpp); `body` is the string with its head.
[[nodiscard]] boost::system::result<ConfigEntryRequest>
decode_config_entry_request(std::span<const std::byte> body, const msgpack::Limits& limits = {});
[[nodiscard]] boost::system::result<ConfigEntryResponse>
decode_config_entry_response(std::span<const std::byte> body, const msgpack::Limits& limits = {});
[[nodiscard]] boost::system::result<IndexedConfigEntries>
decode_indexed_config_entries(std::span<const std::byte> body, const msgpack::Limits& limits = {});
[[nodiscard]] boost::system::result<IndexedGenericConfigEntries>
decode_generic_config_entries(std::span<const std::byte> body, const msgpack::Limits& limits = {});
void encode_config_entry(const ConfigEntryRequest& request, std::vector<std::byte>& out);
void encode_config_entry(const ConfigEntryResponse& response, std::vector<std::byte>& out);
void encode_config_entry(const IndexedConfigEntries& entries, std::vector<std::byte>& out);
void encode_config_entry(const IndexedGenericConfigEntries& entries, std::vector<std::byte>& out);

} // namespace switchyard::consul
