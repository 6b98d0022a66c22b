#include <plugins/peering/records.hpp>
#include <proto/consul/catalog.hpp>
#include <proto/consul/small_letters.hpp>

#include <algorithm>
#include <span>

namespace switchyard::peering {
namespace {

// The tables are those that plugins/catalog/README.md lists.
constexpr std::string_view kPeerings = "peerings";
constexpr std::string_view kSecrets = "peering-secrets";
constexpr std::string_view kBundles = "peering-trust-bundles";

template <class Message>
Message decode(std::span<const std::byte> record) {
  Message message;
  if (!message.ParseFromArray(record.data(), static_cast<int>(record.size()))) {
    throw Failure{SY_INVALID, "a record of the catalog is no " + message.GetTypeName()};
  }
  return message;
}

/// What the keys begin with whose first part is `name`.
std::string below(std::string_view name) {
  std::string prefix;
  for (const char c : fold(name)) {
    if (c == '\0' || c == '\1') prefix.push_back('\1');
    prefix.push_back(c == '\1' ? '\2' : c == '\0' ? '\1' : c);
  }
  return prefix + '\0';
}

/// The name of a table, or of an index, of what was imported from `peer`.
std::string of_peer(std::string_view peer, std::string_view name) {
  return "peer." + fold(peer) + ":" + std::string{name};
}

/// `visit(key, record)`.
template <class Visit>
void scan(
    const CatalogReader& reader, const std::string& table, std::string_view prefix, Visit visit) {
  const auto each = [&](std::string_view key, std::span<const std::byte> record, std::uint64_t) {
    return visit(key, record);
  };
  if (!reader.scan(table, prefix, each))
    throw Failure{SY_UNSUPPORTED, "the catalog has no table " + table};
}

/// Bytes of an imported node and of its own checks.
std::size_t
size_of_node(const CatalogReader& reader, std::string_view peer, const std::string& node) {
  std::size_t size = 0;
  reader.get(
      of_peer(peer, "nodes"),
      node,
      [&](std::string_view, std::span<const std::byte> record, std::uint64_t) {
        size = record.size();
      });
  scan(
      reader,
      of_peer(peer, "checks"),
      below(node),
      [&](std::string_view, std::span<const std::byte> record) {
        const auto check = consul::decode<consul::HealthCheck>(record);
        if (check && check->service_id.empty()) size += record.size();
      });
  return size;
}

} // namespace

template <class Look>
void Records::read(Look look) const {
  const auto status = catalog_.read(look);
  if (status != SY_OK) throw Failure{status, "the catalog has no state now"};
}

template <class Message>
std::optional<Message> Records::find(std::string_view table, std::string_view key) const {
  std::optional<Message> found;
  read([&](const CatalogReader& reader) {
    reader.get(table, key, [&](std::string_view, std::span<const std::byte> record, std::uint64_t) {
      found = decode<Message>(record);
    });
  });
  return found;
}

std::optional<messages::Peering> Records::peering(std::string_view id) const {
  return find<messages::Peering>(kPeerings, fold(id));
}

std::optional<messages::Peering> Records::peering_named(std::string_view name) const {
  for (auto& peering : peerings())
    if (fold(peering.name()) == fold(name)) return std::move(peering);
  return std::nullopt;
}

std::vector<messages::Peering> Records::peerings() const {
  std::vector<messages::Peering> all;
  read([&](const CatalogReader& reader) {
    reader.scan(
        kPeerings, "", [&](std::string_view, std::span<const std::byte> record, std::uint64_t) {
          all.push_back(decode<messages::Peering>(record));
        });
  });
  return all;
}

std::optional<messages::PeeringSecrets> Records::secrets(std::string_view id) const {
  return find<messages::PeeringSecrets>(kSecrets, fold(id));
}

std::optional<messages::PeeringTrustBundle> Records::bundle(std::string_view peer) const {
  return find<messages::PeeringTrustBundle>(kBundles, fold(peer));
}

std::optional<consul::CAConsulProviderState> Records::authority() const {
  std::optional<consul::CAConsulProviderState> found;
  read([&](const CatalogReader& reader) {
    reader.scan(
        "connect-ca-builtin",
        "",
        [&](std::string_view, std::span<const std::byte> record, std::uint64_t) {
          auto state = consul::decode<consul::CAConsulProviderState>(record);
          if (state && !state->private_key.empty()) found = *std::move(state);
        });
  });
  return found;
}

std::vector<std::byte> Records::exported_services() const {
  using namespace std::string_view_literals;
  std::vector<std::byte> entry;
  read([&](const CatalogReader& reader) {
    reader.get(
        "config-entries",
        "exported-services\0default"sv,
        [&](std::string_view, std::span<const std::byte> record, std::uint64_t) {
          entry.assign(record.begin(), record.end());
        });
  });
  return entry;
}

std::uint64_t Records::index_of(std::string_view name) const {
  std::uint64_t found = 0;
  read([&](const CatalogReader& reader) {
    reader.get(
        "index",
        fold(name),
        [&](std::string_view, std::span<const std::byte>, std::uint64_t index) { found = index; });
  });
  return found;
}

std::uint64_t Records::restores() const {
  std::uint64_t count = 0;
  read([&](const CatalogReader& reader) { count = reader.restores(); });
  return count;
}

std::vector<std::string> Records::imported_nodes(std::string_view peer) const {
  std::vector<std::string> names;
  read([&](const CatalogReader& reader) {
    scan(reader, of_peer(peer, "nodes"), "", [&](std::string_view key, std::span<const std::byte>) {
      names.emplace_back(key);
    });
  });
  return names;
}

Records::Places Records::imported_places(std::string_view peer, std::string_view service) const {
  Places places;
  read([&](const CatalogReader& reader) {
    const auto prefix = below(service);
    const auto note = [&](std::string_view key, std::span<const std::byte> node) {
      const auto id = key.substr(key.find('\0', prefix.size()) + 1);
      places.ids[{reinterpret_cast<const char*>(node.data()), node.size()}].emplace_back(id);
    };
    scan(reader, of_peer(peer, "service-names"), prefix, note);
    for (const auto& [node, ids] : places.ids)
      if (ids.size() > 1) places.repeated += (ids.size() - 1) * size_of_node(reader, peer, node);
  });
  return places;
}

bool Records::is_of_another(
    std::string_view peer,
    std::string_view node,
    std::string_view id,
    std::string_view service) const {
  bool found = false;
  read([&](const CatalogReader& reader) {
    const auto has = [&](std::string_view table, const std::string& key) {
      return reader.get(
          of_peer(peer, table),
          key,
          [](std::string_view, std::span<const std::byte>, std::uint64_t) {});
    };
    const auto place = below(node) + fold(id);
    found = has("services", place) && !has("service-names", below(service) + place);
  });
  return found;
}

bool Records::has_other_services(
    std::string_view peer, std::string_view node, const std::set<std::string>& ids) const {
  bool found = false;
  read([&](const CatalogReader& reader) {
    const auto prefix = below(node);
    const auto look = [&](std::string_view key, std::span<const std::byte>) {
      found = !ids.contains(std::string{key.substr(prefix.size())});
      return !found;
    };
    scan(reader, of_peer(peer, "services"), prefix, look);
  });
  return found;
}

std::string fold(std::string_view text) {
  return consul::small_letters(std::string{text});
}

} // namespace switchyard::peering
