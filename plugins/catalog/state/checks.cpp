#include <plugins/catalog/state/checks.hpp>
#include <plugins/catalog/state/fold.hpp>
#include <plugins/catalog/state/indexes.hpp>
#include <plugins/catalog/state/nodes.hpp>
#include <plugins/catalog/state/record.hpp>
#include <plugins/catalog/state/refusal.hpp>
#include <plugins/catalog/state/services.hpp>

#include <array>
#include <utility>

namespace switchyard::catalog::checks {
namespace {

std::string key_of(std::string_view node, std::string_view check) {
  return Key{Table::Checks, {fold(node)}, fold(check)}.bytes();
}

std::string service_key(std::string_view node, std::string_view id, std::string_view check) {
  return Key{Table::ChecksOfService, {fold(node), fold(id)}, fold(check)}.bytes();
}

std::string name_key(std::string_view name, std::string_view node, std::string_view check) {
  return Key{Table::ChecksOfName, {fold(name), fold(node)}, fold(check)}.bytes();
}

std::string status_key(std::string_view status, std::string_view node, std::string_view check) {
  return Key{Table::ChecksOfStatus, {status, fold(node)}, fold(check)}.bytes();
}

/// Adds the check whose key is that of a table by `node`.
void add(const Reader& reader, std::string_view node, std::string_view check, List& checks) {
  if (auto found = get(reader, node, check)) checks.push_back(*std::move(found));
}

/// It is written again when the check has changed, so that who watches the table is told.
void note(Transaction& transaction, const consul::HealthCheck& check) {
  const auto node = fold(check.node);
  transaction.put(service_key(node, check.service_id, check.check_id), "");
  transaction.put(status_key(check.status, node, check.check_id), node);
  if (!check.service_name.empty()) {
    transaction.put(name_key(check.service_name, node, check.check_id), node);
  }
}

void forget(Transaction& transaction, const consul::HealthCheck& check) {
  transaction.erase(service_key(check.node, check.service_id, check.check_id));
  transaction.erase(status_key(check.status, check.node, check.check_id));
  if (!check.service_name.empty()) {
    transaction.erase(name_key(check.service_name, check.node, check.check_id));
  }
}

/// Takes over what a check says of its service.
std::optional<consul::NodeService> complete(const Reader& reader, consul::HealthCheck& check) {
  if (check.service_id.empty()) return std::nullopt;
  auto service = services::get(reader, check.node, check.service_id);
  if (!service) throw Refusal{"Missing service registration"};
  check.service_name = service->service;
  check.service_tags = service->tags;
  return service;
}

/// The instances whose health `check` is a part of.
std::vector<consul::NodeService>
counted_for(const Reader& reader, const consul::HealthCheck& check) {
  if (check.service_id.empty()) return services::list_of_node(reader, check.node);
  if (auto service = services::get(reader, check.node, check.service_id))
    return {*std::move(service)};
  return {};
}

} // namespace

std::optional<consul::HealthCheck>
get(const Reader& reader, std::string_view node, std::string_view check) {
  return find<consul::HealthCheck>(reader, key_of(node, check));
}

List list(const Reader& reader) {
  return read_all<consul::HealthCheck>(reader, Key{Table::Checks});
}

List list_of_node(const Reader& reader, std::string_view node) {
  return read_all<consul::HealthCheck>(reader, prefix_of_node(node));
}

List list_of_service(const Reader& reader, std::string_view node, std::string_view id) {
  List checks;
  const auto prefix = service_key(node, id, "");
  reader.scan(prefix, [&](std::string_view key, std::string_view) {
    add(reader, node, key.substr(prefix.size()), checks);
    return true;
  });
  return checks;
}

List list_of_name(const Reader& reader, std::string_view name) {
  List checks;
  reader.scan(prefix_of_name(name), [&](std::string_view key, std::string_view node) {
    add(reader, node, key.substr(name_key(name, node, "").size()), checks);
    return true;
  });
  return checks;
}

List list_of_status(const Reader& reader, std::string_view status) {
  List checks;
  reader.scan(prefix_of_status(status), [&](std::string_view key, std::string_view node) {
    add(reader, node, key.substr(status_key(status, node, "").size()), checks);
    return true;
  });
  return checks;
}

std::string prefix_of_node(std::string_view node) {
  return key_of(node, "");
}

std::string prefix_of_name(std::string_view name) {
  return Key{Table::ChecksOfName, {fold(name)}, ""}.bytes();
}

std::string prefix_of_status(std::string_view status) {
  return Key{Table::ChecksOfStatus, {status}, ""}.bytes();
}

void upsert(
    Transaction& transaction,
    std::uint64_t index,
    consul::HealthCheck check,
    const sessions::Delayed& delayed,
    bool* node_touched) {
  if (check.status.empty()) check.status = kCritical;
  if (!nodes::exists(transaction, check.node)) throw Refusal{"Missing node registration"};
  const auto service = complete(transaction, check);
  if (check.check_id.empty()) throw Refusal{"failed inserting check: object missing primary index"};
  const auto before = get(transaction, check.node, check.check_id);
  if (check.status == kCritical) {
    sessions::destroy_of_check(transaction, index, check.node, check.check_id, delayed);
  }
  const auto key = key_of(check.node, check.check_id);
  auto compared = before; // the type follows from the definition, and a snapshot renews the name
  if (compared) {
    compared->type = check.type;
    compared->node = check.node;
  }
  const bool changed = catalog::upsert(transaction, key, index, compared, check);
  if (!changed) put(transaction, key, check);
  if (before) forget(transaction, *before);
  note(transaction, check);
  set_index(transaction, kChecksIndex, index);
  if (!changed) return;
  if (before && before->service_id != check.service_id) {
    for (const auto& left : counted_for(transaction, *before))
      services::touch_aside(transaction, index, left.service);
  }
  if (service) {
    services::touch(transaction, index, *service);
  } else if (node_touched == nullptr || !std::exchange(*node_touched, true)) {
    services::touch_node(transaction, index, check.node);
  }
}

void erase(
    Transaction& transaction,
    std::uint64_t index,
    std::string_view node,
    std::string_view id,
    const sessions::Delayed& delayed) {
  const auto check = get(transaction, node, id);
  if (!check) return;
  if (check->service_id.empty()) {
    services::touch_node(transaction, index, node);
    set_index(transaction, kServicesIndex, index);
  } else {
    set_index(transaction, services::index_name(check->service_name), index);
    if (const auto service = services::get(transaction, node, check->service_id)) {
      set_index(transaction, services::kind_index_name(service->kind), index);
      if (service->service != check->service_name)
        services::touch_aside(transaction, index, service->service);
    }
  }
  transaction.erase(key_of(node, id));
  forget(transaction, *check);
  set_index(transaction, kChecksIndex, index);
  sessions::destroy_of_check(transaction, index, node, id, delayed);
}

void restore(Transaction& transaction, const consul::HealthCheck& check) {
  put(transaction, key_of(check.node, check.check_id), check);
  note(transaction, check);
}

} // namespace switchyard::catalog::checks
