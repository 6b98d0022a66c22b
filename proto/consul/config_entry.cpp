#include <proto/bexpr/literal.hpp>
#include <proto/consul/config_entry.hpp>
#include <proto/consul/error.hpp>
#include <proto/consul/group_keys.hpp>
#include <proto/consul/several.hpp>

#include <algorithm>
#include <map>

namespace switchyard::consul {

Structure ConfigEntryQuery::structure() {
  using S = ConfigEntryQuery;
  static constexpr auto kFields = fields(
      std::array{
          field<S, &S::kind>("Kind"),
          field<S, &S::name>("Name"),
          field<S, &S::datacenter>("Datacenter")},
      kQueryOptions<S>);
  return kFields;
}

Structure ConfigEntryHead::structure() {
  using S = ConfigEntryHead;
  static constexpr auto kFields = fields(std::array{field<S, &S::name>("Name")}, kRaftIndex<S>);
  return kFields;
}

namespace {

constexpr std::array<std::string_view, 8> kKinds{
    "exported-services",
    "ingress-gateway",
    "proxy-defaults",
    "service-defaults",
    "service-resolver",
    "service-router",
    "service-splitter",
    "terminating-gateway"};

constexpr std::size_t kMetaPairsMax = 64;
constexpr std::size_t kMetaKeyMax = 128;
constexpr std::size_t kMetaValueMax = 512;

/// What follows the kind in a request.
constexpr auto kRequest = fields(
    std::array{
        field<ConfigEntryRequest, &ConfigEntryRequest::datacenter>("Datacenter"),
        field<ConfigEntryRequest, &ConfigEntryRequest::entry>("Entry"),
        field<ConfigEntryRequest, &ConfigEntryRequest::op>("Op")},
    kWriteRequest<ConfigEntryRequest>);

template <class Reply>
constexpr auto kMeta = fields(kQueryMeta<Reply>);

/// What follows the count and the kind in a List's reply.
constexpr auto kEntries = fields(
    std::array{
        field<IndexedConfigEntries, &IndexedConfigEntries::entries>("Entries"),
        field<IndexedConfigEntries, &IndexedConfigEntries::kind>("Kind")},
    kQueryMeta<IndexedConfigEntries>);

/// Reads what lies in the string that `body` is.
template <class Type>
boost::system::result<Type> decode_inside(
    std::span<const std::byte> body,
    const msgpack::Limits& limits,
    void (*read)(msgpack::Reader& reader, Type& object)) {
  msgpack::Reader outside{body, limits};
  const auto content = outside.string();
  if (const auto error = outcome(outside)) return error;
  msgpack::Reader inside{std::as_bytes(std::span{content}), limits};
  Type object;
  read(inside, object);
  if (const auto error = outcome(inside)) return error;
  return object;
}

/// Appends the string with what `write` puts into it.
template <class Write>
void encode_inside(std::vector<std::byte>& out, Write write) {
  std::vector<std::byte> content;
  msgpack::Writer inside{content};
  write(inside);
  msgpack::Writer{out}.string({reinterpret_cast<const char*>(content.data()), content.size()});
}

bool has_text(msgpack::Reader& reader) noexcept {
  const auto kind = reader.peek();
  return kind == msgpack::Kind::String || kind == msgpack::Kind::Binary;
}

/// The map of an entry; for kinds that Go marshals itself it is in a string.
std::span<const std::byte> map_of(std::span<const std::byte> entry) {
  msgpack::Reader reader{entry};
  return has_text(reader) ? std::as_bytes(std::span{reader.string()}) : entry;
}

std::vector<std::byte> number(std::uint64_t value) {
  std::vector<std::byte> bytes;
  msgpack::Writer{bytes}.unsigned_integer(value);
  return bytes;
}

} // namespace

bool is_config_entry_kind(std::string_view kind) noexcept {
  return std::ranges::find(kKinds, kind) != kKinds.end();
}

void check_meta(const Map<std::string>& meta, std::vector<std::string>& errors) {
  if (!meta) return;
  if (meta->size() > kMetaPairsMax)
    errors.push_back("Meta exceeds maximum element count " + std::to_string(kMetaPairsMax));
  const auto too_long = [&](const char* what, const std::string& key, std::size_t max) {
    errors.push_back(what + bexpr::quote(key) + " exceeds maximum length " + std::to_string(max));
  };
  for (const auto& [key, value] : *meta) {
    if (key.size() > kMetaKeyMax) too_long("Meta key ", key, kMetaKeyMax);
    if (value.size() > kMetaValueMax) too_long("Meta value for key ", key, kMetaValueMax);
  }
}

std::string refuse_meta(const Map<std::string>& meta) {
  std::vector<std::string> errors;
  check_meta(meta, errors);
  return several(errors);
}

boost::system::result<ConfigEntryHead>
decode_config_entry_head(std::span<const std::byte> entry, const msgpack::Limits& limits) {
  return decode<ConfigEntryHead>(map_of(entry), limits);
}

Object with_indexes(std::span<const std::byte> entry, const RaftIndex& indexes) {
  const auto map = map_of(entry);
  std::map<std::string_view, std::span<const std::byte>> members;
  msgpack::Reader reader{map};
  const auto pairs = reader.map();
  for (std::uint32_t i = 0; i < pairs && reader.progress() == msgpack::Progress::Good; ++i) {
    if (has_text(reader)) {
      const auto key = reader.string();
      members[key] = reader.skip();
    } else { // no field has such a key
      reader.skip();
      reader.skip();
    }
  }
  const auto created = number(indexes.create_index);
  const auto modified = number(indexes.modify_index);
  members["CreateIndex"] = created;
  members["ModifyIndex"] = modified;
  Object changed{{}};
  const auto write = [&](msgpack::Writer& writer) {
    writer.map(static_cast<std::uint32_t>(members.size()));
    for (const auto& [key, value] : members) {
      writer.string(key);
      writer.object(value);
    }
  };
  if (map.data() != entry.data()) {
    encode_inside(changed.bytes, write);
  } else {
    msgpack::Writer writer{changed.bytes};
    write(writer);
  }
  return changed;
}

boost::system::result<ConfigEntryRequest>
decode_config_entry_request(std::span<const std::byte> body, const msgpack::Limits& limits) {
  return decode_inside<ConfigEntryRequest>(
      body, limits, [](msgpack::Reader& reader, ConfigEntryRequest& request) {
        request.kind = reader.string();
        read_structure(reader, kRequest, &request);
      });
}

boost::system::result<ConfigEntryResponse>
decode_config_entry_response(std::span<const std::byte> body, const msgpack::Limits& limits) {
  return decode_inside<ConfigEntryResponse>(
      body, limits, [](msgpack::Reader& reader, ConfigEntryResponse& response) {
        ConfigEntry entry{std::string{reader.string()}, {}};
        if (!entry.kind.empty()) {
          Codec<Object>::read(reader, entry.entry);
          response.entry = std::move(entry);
        }
        read_structure(reader, kMeta<ConfigEntryResponse>, &response);
      });
}

boost::system::result<IndexedConfigEntries>
decode_indexed_config_entries(std::span<const std::byte> body, const msgpack::Limits& limits) {
  return decode_inside<IndexedConfigEntries>(
      body, limits, [](msgpack::Reader& reader, IndexedConfigEntries& entries) {
        static_cast<void>(reader.unsigned_integer()); // how many: the list says it again
        static_cast<void>(reader.string());           // so with the kind
        read_structure(reader, kEntries, &entries);
      });
}

boost::system::result<IndexedGenericConfigEntries>
decode_generic_config_entries(std::span<const std::byte> body, const msgpack::Limits& limits) {
  return decode_inside<IndexedGenericConfigEntries>(
      body, limits, [](msgpack::Reader& reader, IndexedGenericConfigEntries& entries) {
        const auto count = reader.unsigned_integer();
        for (std::uint64_t i = 0; i < count && reader.progress() == msgpack::Progress::Good; ++i) {
          auto& entry = entries.entries.emplace_back();
          entry.kind = reader.string();
          Codec<Object>::read(reader, entry.entry);
        }
        read_structure(reader, kMeta<IndexedGenericConfigEntries>, &entries);
      });
}

void encode_config_entry(const ConfigEntryRequest& request, std::vector<std::byte>& out) {
  encode_inside(out, [&](msgpack::Writer& writer) {
    writer.string(request.kind);
    write_structure(writer, kRequest, &request);
  });
}

void encode_config_entry(const ConfigEntryResponse& response, std::vector<std::byte>& out) {
  encode_inside(out, [&](msgpack::Writer& writer) {
    writer.string(response.entry ? response.entry->kind : "");
    if (response.entry) writer.object(response.entry->entry.bytes);
    write_structure(writer, kMeta<ConfigEntryResponse>, &response);
  });
}

void encode_config_entry(const IndexedConfigEntries& entries, std::vector<std::byte>& out) {
  encode_inside(out, [&](msgpack::Writer& writer) {
    writer.unsigned_integer(entries.entries ? entries.entries->size() : 0);
    writer.string(entries.kind);
    write_structure(writer, kEntries, &entries);
  });
}

void encode_config_entry(const IndexedGenericConfigEntries& entries, std::vector<std::byte>& out) {
  encode_inside(out, [&](msgpack::Writer& writer) {
    writer.unsigned_integer(entries.entries.size());
    for (const auto& [kind, entry] : entries.entries) {
      writer.string(kind);
      writer.object(entry.bytes);
    }
    write_structure(writer, kMeta<IndexedGenericConfigEntries>, &entries);
  });
}

} // namespace switchyard::consul
