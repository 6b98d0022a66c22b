#include <plugins/catalog/state/fold.hpp>
#include <plugins/catalog/state/indexes.hpp>
#include <plugins/catalog/state/kvs.hpp>
#include <plugins/catalog/state/record.hpp>
#include <plugins/catalog/state/refusal.hpp>
#include <plugins/catalog/state/sessions.hpp>
#include <proto/bexpr/literal.hpp>

#include <algorithm>

namespace switchyard::catalog::kvs {
namespace {

std::string lock_key(std::string_view session, std::string_view key) {
  return Key{Table::KvsOfSession, {fold(session)}, key}.bytes();
}

void bury(Transaction& transaction, std::uint64_t index, std::string_view key) {
  transaction.put(Key{Table::Tombstones, key}, encode_index(index));
  set_index(transaction, kTombstonesIndex, index);
}

void remove(Transaction& transaction, const consul::DirEntry& entry) {
  if (!entry.session.empty()) transaction.erase(lock_key(entry.session, entry.key));
  transaction.erase(key_of(entry.key));
}

void store(
    Transaction& transaction,
    std::uint64_t index,
    const std::optional<consul::DirEntry>& before,
    consul::DirEntry& entry) {
  if (entry.value && entry.value->empty()) entry.value.reset(); // as Consul has it afterwards
  if (!upsert(transaction, key_of(entry.key), index, before, entry)) return;
  if (before && before->session != entry.session && !before->session.empty()) {
    transaction.erase(lock_key(before->session, entry.key));
  }
  if (!entry.session.empty()) transaction.put(lock_key(entry.session, entry.key), "");
  set_index(transaction, kKvsIndex, index);
}

void need_session(const consul::DirEntry& entry) {
  if (entry.session.empty()) throw Refusal{"missing session"};
}

} // namespace

std::string key_of(std::string_view key) {
  return Key{Table::Kvs, key}.bytes();
}

std::optional<consul::DirEntry> get(const Reader& reader, std::string_view key) {
  return find<consul::DirEntry>(reader, key_of(key));
}

std::uint64_t table_index(const Reader& reader) {
  return max_index(reader, {kKvsIndex, kTombstonesIndex});
}

std::uint64_t prefix_index(const Reader& reader, std::string_view prefix, std::uint64_t highest) {
  if (prefix.empty()) return table_index(reader);
  reader.scan(Key{Table::Tombstones, prefix}, [&](std::string_view, std::string_view record) {
    highest = std::max(highest, decode_index(record));
    return true;
  });
  return highest != 0 ? highest : table_index(reader);
}

void set(Transaction& transaction, std::uint64_t index, consul::DirEntry& entry, bool session) {
  const auto before = get(transaction, entry.key);
  if (!session) entry.session = before ? before->session : "";
  store(transaction, index, before, entry);
}

bool check_and_set(Transaction& transaction, std::uint64_t index, consul::DirEntry& entry) {
  const auto before = get(transaction, entry.key);
  if ((before ? before->modify_index : 0) != entry.modify_index) return false;
  entry.session = before ? before->session : "";
  store(transaction, index, before, entry);
  return true;
}

void erase(Transaction& transaction, std::uint64_t index, std::string_view key) {
  const auto entry = get(transaction, key);
  if (!entry) return;
  remove(transaction, *entry);
  bury(transaction, index, key);
  set_index(transaction, kKvsIndex, index);
}

bool check_and_erase(
    Transaction& transaction,
    std::uint64_t index,
    std::string_view key,
    std::uint64_t modify_index) {
  const auto entry = get(transaction, key);
  if (!entry) return true;
  if (entry->modify_index != modify_index) return false;
  erase(transaction, index, key);
  return true;
}

void erase_tree(Transaction& transaction, std::uint64_t index, std::string_view prefix) {
  std::vector<consul::DirEntry> entries;
  transaction.scan(Key{Table::Kvs, prefix}, [&](std::string_view, std::string_view record) {
    entries.push_back(read_record<consul::DirEntry>(record));
    entries.back().value.reset();
    return true;
  });
  if (entries.empty()) return;
  for (const auto& entry : entries)
    remove(transaction, entry);
  // One for the whole tree: whoever lists below it finds nothing, and sees the index of the table,
  // or of an older tombstone there.
  if (!prefix.empty()) bury(transaction, index, prefix);
  set_index(transaction, kKvsIndex, index);
}

bool lock(Transaction& transaction, std::uint64_t index, consul::DirEntry& entry) {
  need_session(entry);
  if (!sessions::get(transaction, entry.session)) {
    throw Refusal{"invalid session " + bexpr::quote(entry.session)};
  }
  const auto before = get(transaction, entry.key);
  if (before && !before->session.empty() && before->session != entry.session) return false;
  const bool has = before && before->session == entry.session;
  entry.lock_index = (before ? before->lock_index : 0) + (has ? 0U : 1U);
  store(transaction, index, before, entry);
  return true;
}

bool unlock(Transaction& transaction, std::uint64_t index, consul::DirEntry& entry) {
  need_session(entry);
  const auto before = get(transaction, entry.key);
  if (!before || before->session != entry.session) return false;
  entry.session.clear();
  entry.lock_index = before->lock_index;
  store(transaction, index, before, entry);
  return true;
}

std::vector<std::string> locked_by(const Reader& reader, std::string_view session) {
  return keys_below(reader, lock_key(session, ""));
}

bool has_tombstones(const Reader& reader, std::uint64_t until) {
  bool found = false;
  reader.scan(Key{Table::Tombstones}, [&](std::string_view, std::string_view record) {
    found = decode_index(record) <= until;
    return !found;
  });
  return found;
}

void reap(Transaction& transaction, std::uint64_t until) {
  std::vector<std::string> old;
  transaction.scan(Key{Table::Tombstones}, [&](std::string_view key, std::string_view record) {
    if (decode_index(record) <= until) old.emplace_back(key);
    return true;
  });
  for (const auto& key : old)
    transaction.erase(key);
}

void restore(Transaction& transaction, const consul::DirEntry& entry) {
  put(transaction, key_of(entry.key), entry);
  if (!entry.session.empty()) transaction.put(lock_key(entry.session, entry.key), "");
}

void restore_tombstone(Transaction& transaction, std::string_view key, std::uint64_t index) {
  transaction.put(Key{Table::Tombstones, key}, encode_index(index));
}

} // namespace switchyard::catalog::kvs
