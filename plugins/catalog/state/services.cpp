#include <plugins/catalog/state/fold.hpp>
#include <plugins/catalog/state/indexes.hpp>
#include <plugins/catalog/state/metadata.hpp>
#include <plugins/catalog/state/nodes.hpp>
#include <plugins/catalog/state/record.hpp>
#include <plugins/catalog/state/refusal.hpp>
#include <plugins/catalog/state/services.hpp>

namespace switchyard::catalog::services {
namespace {

constexpr std::int64_t kWeightMax = 65'535;

std::string key_of(std::string_view node, std::string_view id) {
  return Key{Table::Services, {fold(node)}, fold(id)}.bytes();
}

/// In one of the tables by which instances are found by a name.
std::string key_in(Table table, std::string_view name, std::string_view node, std::string_view id) {
  return Key{table, {fold(name), fold(node)}, fold(id)}.bytes();
}

/// The service that `service` speaks Connect for: a proxy for another one, or itself; or none.
std::string_view connects_to(const consul::NodeService& service) {
  if (service.kind == "connect-proxy") return service.proxy.destination_service_name;
  return service.connect.native ? std::string_view{service.service} : std::string_view{};
}

/// The keys under which an instance is found, besides its own.
std::vector<std::string> other_keys(std::string_view node, const consul::NodeService& service) {
  std::vector<std::string> keys{key_in(Table::ServicesOfName, service.service, node, service.id)};
  if (const auto name = connects_to(service); !name.empty())
    keys.push_back(key_in(Table::Connected, name, node, service.id));
  return keys;
}

void note(Transaction& transaction, std::string_view node, const consul::NodeService& service) {
  for (const auto& key : other_keys(node, service))
    transaction.put(key, fold(node));
}

void forget(Transaction& transaction, std::string_view node, const consul::NodeService& service) {
  for (const auto& key : other_keys(node, service))
    transaction.erase(key);
}

std::vector<Instance> found_in(const Reader& reader, Table table, std::string_view name) {
  std::vector<Instance> instances;
  reader.scan(Key{table, {fold(name)}, ""}, [&](std::string_view key, std::string_view node) {
    const auto id = key.substr(key_in(table, name, node, "").size());
    if (auto service = get(reader, node, id)) {
      instances.push_back({std::string{node}, *std::move(service)});
    }
    return true;
  });
  return instances;
}

bool good(const std::optional<consul::Weights>& weights) {
  return weights && weights->passing >= 1 && weights->warning >= 0 &&
         weights->passing <= kWeightMax && weights->warning <= kWeightMax;
}

} // namespace

std::string kind_index_name(std::string_view kind) {
  return std::string{"service_kind."}.append(kind.empty() ? "typical" : kind);
}

std::optional<consul::NodeService>
get(const Reader& reader, std::string_view node, std::string_view id) {
  return find<consul::NodeService>(reader, key_of(node, id));
}

std::vector<consul::NodeService> list_of_node(const Reader& reader, std::string_view node) {
  return read_all<consul::NodeService>(reader, prefix_of_node(node));
}

std::vector<Instance> list_of_name(const Reader& reader, std::string_view name) {
  return found_in(reader, Table::ServicesOfName, name);
}

std::vector<Instance> list_connected(const Reader& reader, std::string_view name) {
  return found_in(reader, Table::Connected, name);
}

std::vector<consul::NodeService> list(const Reader& reader) {
  return read_all<consul::NodeService>(reader, Key{Table::Services});
}

std::string prefix_of_node(std::string_view node) {
  return key_of(node, "");
}

std::string prefix_of_name(std::string_view name) {
  return Key{Table::ServicesOfName, {fold(name)}, ""}.bytes();
}

std::string prefix_of_connected(std::string_view name) {
  return Key{Table::Connected, {fold(name)}, ""}.bytes();
}

std::string index_name(std::string_view name) {
  return std::string{"service."}.append(name);
}

void touch_aside(Transaction& transaction, std::uint64_t index, std::string_view name) {
  set_index(transaction, std::string{kRenamedIndexPrefix}.append(name), index);
}

void upsert(
    Transaction& transaction,
    std::uint64_t index,
    std::string_view node,
    consul::NodeService service) {
  if (const auto wrong = no_metadata(service.kind, service.meta)) {
    throw Refusal{
        "Invalid Service Meta for node " + std::string{node} + " and serviceID " + service.id +
        ": " + *wrong};
  }
  if (!nodes::get(transaction, node)) throw Refusal{"Missing node registration"};
  if (service.id.empty()) throw Refusal{"failed inserting service: object missing primary index"};
  if (!good(service.weights)) service.weights = consul::Weights{.passing = 1, .warning = 1};
  service.locally_registered_as_sidecar = false; // the agent's, and not kept
  const auto before = get(transaction, node, service.id);
  if (!catalog::upsert(transaction, key_of(node, service.id), index, before, service)) return;
  if (before) forget(transaction, node, *before);
  if (before && before->service != service.service)
    touch_aside(transaction, index, before->service);
  note(transaction, node, service);
  set_index(transaction, kServicesIndex, index);
  touch(transaction, index, service);
}

void remove(
    Transaction& transaction,
    std::uint64_t index,
    std::string_view node,
    const consul::NodeService& service) {
  transaction.erase(key_of(node, service.id));
  forget(transaction, node, service);
  set_index(transaction, kServicesIndex, index);
  set_index(transaction, kind_index_name(service.kind), index);
  bool more = false;
  const auto found = [&](std::string_view, std::string_view) {
    more = true;
    return false;
  };
  // Behind it first: when all go in order, what lies before it is erased, and slow to step over.
  const auto prefix = prefix_of_name(service.service);
  transaction.scan(prefix, key_in(Table::ServicesOfName, service.service, node, service.id), found);
  if (!more) transaction.scan(prefix, found);
  if (more) return set_index(transaction, index_name(service.service), index);
  transaction.erase(index_key(index_name(service.service)));
  set_index(transaction, kExtinctionIndex, index);
}

void touch(Transaction& transaction, std::uint64_t index, const consul::NodeService& service) {
  set_index(transaction, index_name(service.service), index);
  set_index(transaction, kind_index_name(service.kind), index);
}

void touch_node(Transaction& transaction, std::uint64_t index, std::string_view node) {
  for (const auto& service : list_of_node(transaction, node))
    touch(transaction, index, service);
}

void restore(Transaction& transaction, std::string_view node, const consul::NodeService& service) {
  put(transaction, key_of(node, service.id), service);
  note(transaction, node, service);
}

} // namespace switchyard::catalog::services
