#include <plugins/catalog/state/config_entries.hpp>
#include <plugins/catalog/state/discovery_chains.hpp>
#include <plugins/catalog/state/fold.hpp>
#include <plugins/catalog/state/record.hpp>
#include <plugins/catalog/state/refusal.hpp>
#include <proto/bexpr/literal.hpp>
#include <proto/consul/discovery_chain.hpp>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace switchyard::catalog::discovery_chains {
namespace {

constexpr std::string_view kRouter = "service-router";
constexpr std::string_view kSplitter = "service-splitter";
constexpr std::string_view kResolver = "service-resolver";
constexpr std::string_view kServiceDefaults = "service-defaults";
constexpr std::string_view kProxyDefaults = "proxy-defaults";
constexpr std::string_view kIngress = "ingress-gateway";
constexpr std::string_view kTerminating = "terminating-gateway";

struct Change {
  std::string_view kind;
  std::string_view name;
  const consul::Object* entry; ///< null: it goes
};

/// What does not decode counts as not there.
template <class Entry>
std::optional<Entry> read(std::span<const std::byte> entry) {
  auto decoded = consul::decode<Entry>(entry);
  if (!decoded) return std::nullopt;
  return *std::move(decoded);
}

template <>
std::optional<consul::ProxyDefaults> read(std::span<const std::byte> entry) {
  auto decoded = consul::decode_proxy_defaults(entry);
  if (!decoded) return std::nullopt;
  return *std::move(decoded);
}

/// The entries of a kind as they are after a change, each read once.
template <class Entry>
class Entries {
public:
  Entries(const Reader& reader, std::string_view kind, const Change& change)
      : reader_{reader}, kind_{kind} {
    if (change.kind != kind) return;
    auto& changed = known_[fold(change.name)];
    if (change.entry != nullptr) changed = read<Entry>(change.entry->bytes);
  }

  const Entry* operator()(std::string_view name) {
    const auto [at, first] = known_.try_emplace(fold(name));
    if (first) {
      if (const auto entry = config_entries::get(reader_, kind_, name)) {
        at->second = read<Entry>(entry->entry.bytes);
      }
    }
    return at->second ? &*at->second : nullptr;
  }

private:
  const Reader& reader_;
  std::string_view kind_;
  std::map<std::string, std::optional<Entry>, std::less<>> known_;
};

std::string protocol_of(const consul::ProxyDefaults* proxies) {
  if (proxies == nullptr || !proxies->config) return {};
  const auto& config = *proxies->config;
  auto found = config.find("protocol");
  if (found == config.end()) { // Consul finds it whatever the size of its letters
    found = std::ranges::find_if(
        config, [](const auto& setting) { return fold(setting.first) == "protocol"; });
  }
  if (found == config.end()) return {};
  msgpack::Reader reader{found->second.bytes};
  if (reader.peek() != msgpack::Kind::String) return {};
  return std::string{reader.string()};
}

/// Calls `use` with the entries of a kind in which `name` may stand; with all if it is empty.
template <class Entry, class Use>
void with_name(const Reader& reader, std::string_view kind, std::string_view name, Use use) {
  const auto sought = name.substr(0, 64); // a search may compare all of it at each byte
  reader.scan(config_entries::prefix_of_kind(kind), [&](std::string_view, std::string_view record) {
    if (record.find(sought) == std::string_view::npos) return true;
    if (const auto entry = read<Entry>(object_of(record))) use(*entry);
    return true;
  });
}

class Check {
public:
  Check(const Reader& reader, const Change& change)
      : reader_{reader},
        change_{change},
        routers_{reader, kRouter, change},
        splitters_{reader, kSplitter, change},
        resolvers_{reader, kResolver, change},
        defaults_{reader, kServiceDefaults, change} {
    Entries<consul::ProxyDefaults> proxies{reader, kProxyDefaults, change};
    entries_.protocol = protocol_of(proxies("global"));
  }

  void tell_work(std::function<void(std::size_t)> spend) { entries_.spend = std::move(spend); }

  void run() {
    if (change_.kind == kIngress || change_.kind == kTerminating) {
      if (change_.entry != nullptr) check_gateway();
      return;
    }
    const auto all = change_.kind == kProxyDefaults;
    const auto name = all ? std::string_view{} : change_.name;
    if (!all) refuse(follow_chain(entries_, name).problem);
    std::set<std::string, std::less<>> services;
    const auto collect = [&](const auto& entry) {
      if (all || services_behind(entry).contains(name)) services.insert(entry.name);
    };
    with_name<consul::ServiceRouter>(reader_, kRouter, name, collect);
    with_name<consul::ServiceSplitter>(reader_, kSplitter, name, collect);
    with_name<consul::ServiceResolver>(reader_, kResolver, name, collect);
    if (!all) services.erase(std::string{name}); // it has been followed
    for (const auto& service : services)
      refuse(follow_chain(entries_, service).problem);
    with_name<consul::IngressGateway>(reader_, kIngress, name, [&](const auto& gateway) {
      if (all || services_behind(gateway).contains(name))
        refuse(refuse_protocols(entries_, gateway, consul::Written::Chain));
    });
  }

private:
  static void refuse(const std::string& problem) {
    if (!problem.empty()) throw Refusal{problem};
  }

  /// No two gateways have the same name, and what enters by one is spoken behind it.
  void check_gateway() {
    const auto other = change_.kind == kIngress ? kTerminating : kIngress;
    if (config_entries::get(reader_, other, change_.name)) {
      const auto a = [](std::string_view kind) {
        return "a " + bexpr::quote(kind) + " config entry with ";
      };
      refuse(
          "cannot create " + a(change_.kind) + "name " + bexpr::quote(change_.name) + ", " +
          a(other) + "that name already exists");
    }
    if (change_.kind != kIngress) return;
    if (const auto gateway = read<consul::IngressGateway>(change_.entry->bytes)) {
      refuse(refuse_protocols(entries_, *gateway, consul::Written::Gateway));
    }
  }

  const Reader& reader_;
  const Change& change_;
  Entries<consul::ServiceRouter> routers_;
  Entries<consul::ServiceSplitter> splitters_;
  Entries<consul::ServiceResolver> resolvers_;
  Entries<consul::ServiceDefaults> defaults_;
  consul::ChainEntries entries_{
      [this](std::string_view service) { return routers_(service); },
      [this](std::string_view service) { return splitters_(service); },
      [this](std::string_view service) { return resolvers_(service); },
      [this](std::string_view service) { return defaults_(service); },
      {}};
};

bool concerns_chains(std::string_view kind) {
  return kind == kRouter || kind == kSplitter || kind == kResolver || kind == kServiceDefaults ||
         kind == kProxyDefaults || kind == kIngress || kind == kTerminating;
}

} // namespace

void check_change(
    const Reader& reader,
    std::string_view kind,
    std::string_view name,
    const consul::Object* entry) {
  if (!concerns_chains(kind)) return;
  const Change change{kind, name, entry};
  Check{reader, change}.run();
}

bool is_costly(
    const Reader& reader,
    std::string_view kind,
    std::string_view name,
    const consul::Object* entry) {
  constexpr std::size_t kWorkMax = 128U << 20; // four of the longest chains
  if (!concerns_chains(kind)) return false;
  const Change change{kind, name, entry};
  std::size_t work = 0;
  try {
    Check check{reader, change};
    check.tell_work([&work](std::size_t more) {
      if ((work += more) > kWorkMax) throw Refusal{"too much"};
    });
    check.run();
  } catch (const Refusal&) { // any other is made again when it is applied, in its place and order
  }
  return work > kWorkMax;
}

} // namespace switchyard::catalog::discovery_chains
