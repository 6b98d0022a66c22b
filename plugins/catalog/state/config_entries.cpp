#include <switchyard/failure.hpp>

#include <plugins/catalog/state/config_entries.hpp>
#include <plugins/catalog/state/discovery_chains.hpp>
#include <plugins/catalog/state/fold.hpp>
#include <plugins/catalog/state/indexes.hpp>
#include <plugins/catalog/state/record.hpp>

namespace switchyard::catalog::config_entries {
namespace {

consul::ConfigEntryHead head_of(const consul::ConfigEntry& entry) {
  if (!consul::is_config_entry_kind(entry.kind)) {
    throw Failure{SY_UNSUPPORTED, "there is no kind of config entry '" + entry.kind + "'"};
  }
  auto head = consul::decode_config_entry_head(entry.entry.bytes);
  if (!head) throw Failure{SY_INVALID, "a config entry is damaged: " + head.error().message()};
  return *std::move(head);
}

/// What is there under the name of `head`, 0 for nothing.
consul::RaftIndex
indexes_of(const Reader& reader, std::string_view kind, const consul::ConfigEntryHead& head) {
  const auto entry = get(reader, kind, head.name);
  return entry ? head_of(*entry) : consul::RaftIndex{};
}

consul::Object object_in(std::string_view record) {
  const auto bytes = object_of(record);
  return {{bytes.begin(), bytes.end()}};
}

void store(
    Transaction& transaction,
    std::string_view kind,
    const consul::ConfigEntryHead& head,
    const consul::Object& entry) {
  auto record = encode_index(head.modify_index);
  record.append(reinterpret_cast<const char*>(entry.bytes.data()), entry.bytes.size());
  transaction.put(key_of(kind, head.name), record);
}

} // namespace

std::string key_of(std::string_view kind, std::string_view name) {
  return Key{Table::ConfigEntries, {kind}, fold(name)}.bytes();
}

std::string prefix_of_kind(std::string_view kind) {
  return kind.empty() ? Key{Table::ConfigEntries}.bytes() : key_of(kind, "");
}

std::optional<consul::ConfigEntry>
get(const Reader& reader, std::string_view kind, std::string_view name) {
  std::string record;
  if (!reader.get(key_of(kind, name), record)) return std::nullopt;
  return consul::ConfigEntry{std::string{kind}, object_in(record)};
}

std::vector<consul::ConfigEntry> list(const Reader& reader, std::string_view kind) {
  std::vector<consul::ConfigEntry> entries;
  reader.scan(prefix_of_kind(kind), [&](std::string_view key, std::string_view record) {
    const auto own = key.substr(1, key.find('\0') - 1);
    entries.push_back({std::string{own}, object_in(record)});
    return true;
  });
  return entries;
}

void set(Transaction& transaction, std::uint64_t index, const consul::ConfigEntry& entry) {
  auto head = head_of(entry);
  discovery_chains::check_change(transaction, entry.kind, head.name, &entry.entry);
  const auto before = indexes_of(transaction, entry.kind, head);
  head.create_index = before.create_index != 0 ? before.create_index : index;
  head.modify_index = index;
  store(transaction, entry.kind, head, consul::with_indexes(entry.entry.bytes, head));
  set_index(transaction, kConfigEntriesIndex, index);
}

bool is_current(const Reader& reader, const consul::ConfigEntry& entry) {
  const auto head = head_of(entry);
  return indexes_of(reader, entry.kind, head).modify_index == head.modify_index;
}

void erase(Transaction& transaction, std::uint64_t index, const consul::ConfigEntry& entry) {
  const auto head = head_of(entry);
  if (!get(transaction, entry.kind, head.name)) return;
  discovery_chains::check_change(transaction, entry.kind, head.name, nullptr);
  transaction.erase(key_of(entry.kind, head.name));
  set_index(transaction, kConfigEntriesIndex, index);
}

void restore(Transaction& transaction, const consul::ConfigEntry& entry) {
  store(transaction, entry.kind, head_of(entry), entry.entry);
}

} // namespace switchyard::catalog::config_entries
