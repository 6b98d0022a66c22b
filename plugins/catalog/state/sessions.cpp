#include <plugins/catalog/state/checks.hpp>
#include <plugins/catalog/state/fold.hpp>
#include <plugins/catalog/state/indexes.hpp>
#include <plugins/catalog/state/kvs.hpp>
#include <plugins/catalog/state/nodes.hpp>
#include <plugins/catalog/state/prepared_queries.hpp>
#include <plugins/catalog/state/record.hpp>
#include <plugins/catalog/state/refusal.hpp>
#include <plugins/catalog/state/sessions.hpp>
#include <plugins/catalog/state/uuid.hpp>

#include <algorithm>
#include <set>

namespace switchyard::catalog::sessions {
namespace {

constexpr std::string_view kRelease = "release";
constexpr std::string_view kDelete = "delete";

std::string node_key(std::string_view node, std::string_view id) {
  return Key{Table::SessionsOfNode, {fold(node)}, fold(id)}.bytes();
}

std::string check_key(std::string_view node, std::string_view check, std::string_view session) {
  return Key{Table::SessionsOfCheck, {fold(node), fold(check)}, fold(session)}.bytes();
}

/// Every check that it depends on, once.
std::vector<std::string> checks_of(const consul::Session& session) {
  std::vector<std::string> ids;
  std::set<std::string> known;
  const auto add = [&](const std::string& id) {
    if (known.insert(fold(id)).second) ids.push_back(id);
  };
  for (const auto& id : session.checks.value_or(std::vector<std::string>{}))
    add(id);
  for (const auto& id : session.node_checks.value_or(std::vector<std::string>{}))
    add(id);
  for (const auto& check : session.service_checks.value_or(std::vector<consul::ServiceCheck>{}))
    add(check.id);
  return ids;
}

void remove(Transaction& transaction, std::uint64_t index, const consul::Session& session) {
  transaction.erase(key_of(session.id));
  transaction.erase(node_key(session.node, session.id));
  for (const auto& check : checks_of(session))
    transaction.erase(check_key(session.node, check, session.id));
  set_index(transaction, kSessionsIndex, index);
}

} // namespace

std::string key_of(std::string_view id) {
  return Key{Table::Sessions, fold(id)}.bytes();
}

std::optional<consul::Session> get(const Reader& reader, std::string_view id) {
  if (const auto wrong = no_uuid(id))
    throw Refusal{"failed session lookup: index error: " + *wrong};
  return find<consul::Session>(reader, key_of(id));
}

std::vector<consul::Session> list(const Reader& reader) {
  return read_all<consul::Session>(reader, Key{Table::Sessions});
}

std::vector<consul::Session> list_of_node(const Reader& reader, std::string_view node) {
  std::vector<consul::Session> sessions;
  for (const auto& id : keys_below(reader, node_key(node, "")))
    if (auto session = find<consul::Session>(reader, key_of(id))) {
      sessions.push_back(*std::move(session));
    }
  return sessions;
}

std::string prefix_of_node(std::string_view node) {
  return node_key(node, "");
}

void create(Transaction& transaction, std::uint64_t index, consul::Session& session) {
  if (session.id.empty()) throw Refusal{"Missing session ID"};
  if (session.behavior.empty()) session.behavior = kRelease;
  if (session.behavior != kRelease && session.behavior != kDelete) {
    throw Refusal{"Invalid session behavior: " + session.behavior};
  }
  if (!nodes::get(transaction, session.node)) throw Refusal{"Missing node registration"};
  const auto ids = checks_of(session);
  for (const auto& id : ids) {
    const auto check = checks::get(transaction, session.node, id);
    if (!check) throw Refusal{"Missing check '" + id + "' registration"};
    if (check->status == checks::kCritical)
      throw Refusal{"Check '" + id + "' is in critical state"};
  }
  session.create_index = session.modify_index = index;
  restore(transaction, session);
  set_index(transaction, kSessionsIndex, index);
}

void destroy(
    Transaction& transaction, std::uint64_t index, std::string_view id, const Delayed& delayed) {
  const auto session = get(transaction, id);
  if (!session) return;
  remove(transaction, index, *session);
  const auto delay = std::min(session->lock_delay, kLockDelayMax);
  for (const auto& key : kvs::locked_by(transaction, session->id)) {
    if (session->behavior == kDelete) {
      kvs::erase(transaction, index, key);
    } else if (auto entry = kvs::get(transaction, key)) {
      entry->session.clear();
      kvs::set(transaction, index, *entry, true);
    }
    if (delay > delay.zero()) delayed(key, delay);
  }
  prepared_queries::erase_of_session(transaction, index, session->id);
}

void erase(Transaction& transaction, std::uint64_t index, std::string_view id) {
  const std::string refusal{"failed deleting session: "};
  if (id.empty()) throw Refusal{refusal + "object missing primary index"};
  if (const auto wrong = no_uuid(id)) {
    throw Refusal{refusal + "failed to build primary index: " + *wrong};
  }
  const auto session = find<consul::Session>(transaction, key_of(id));
  if (!session) throw Refusal{refusal + "not found"};
  remove(transaction, index, *session);
}

void destroy_of_node(
    Transaction& transaction, std::uint64_t index, std::string_view node, const Delayed& delayed) {
  for (const auto& id : keys_below(transaction, node_key(node, "")))
    destroy(transaction, index, id, delayed);
}

void destroy_of_check(
    Transaction& transaction,
    std::uint64_t index,
    std::string_view node,
    std::string_view check,
    const Delayed& delayed) {
  for (const auto& id : keys_below(transaction, check_key(node, check, "")))
    destroy(transaction, index, id, delayed);
}

void restore(Transaction& transaction, const consul::Session& session) {
  put(transaction, key_of(session.id), session);
  transaction.put(node_key(session.node, session.id), "");
  for (const auto& id : checks_of(session))
    transaction.put(check_key(session.node, id, session.id), "");
}

} // namespace switchyard::catalog::sessions
