#include <plugins/catalog/endpoints/command.hpp>
#include <plugins/catalog/endpoints/endpoints.hpp>
#include <plugins/catalog/endpoints/replies.hpp>
#include <plugins/catalog/state/config_entries.hpp>
#include <plugins/catalog/state/discovery_chains.hpp>
#include <plugins/catalog/state/fold.hpp>
#include <plugins/catalog/state/indexes.hpp>
#include <proto/consul/chain_entries.hpp>
#include <proto/consul/config_defaults.hpp>
#include <proto/consul/config_entry.hpp>
#include <proto/consul/exported_services.hpp>
#include <proto/consul/gateway_entries.hpp>
#include <proto/consul/query.hpp>
#include <proto/msgpack/reader.hpp>
#include <proto/msgpack/writer.hpp>

#include <map>

namespace switchyard::catalog {

template <>
struct Body<consul::ConfigEntryRequest> {
  /// Entries are written where the primary datacenter is, which is this one, whatever a request
  /// says.
  [[nodiscard]] static auto decode(std::span<const std::byte> body) {
    auto request = consul::decode_config_entry_request(body);
    if (request) request->datacenter.clear();
    return request;
  }

  /// In Go the kind says what the entry is decoded into.
  [[nodiscard]] static std::optional<std::string> refuse(std::span<const std::byte> body) {
    const auto request = consul::decode_config_entry_request(body);
    if (!request || consul::is_config_entry_kind(request->kind)) return std::nullopt;
    return "invalid config entry kind: " + request->kind;
  }
};

namespace {

template <class Reply>
struct MarshalledBody {
  static void encode(const Reply& reply, std::vector<std::byte>& out) {
    consul::encode_config_entry(reply, out);
  }
};

} // namespace

template <>
struct Body<consul::ConfigEntryResponse> : MarshalledBody<consul::ConfigEntryResponse> {};

template <>
struct Body<consul::IndexedConfigEntries> : MarshalledBody<consul::IndexedConfigEntries> {};

template <>
struct Body<consul::IndexedGenericConfigEntries>
    : MarshalledBody<consul::IndexedGenericConfigEntries> {};

template <>
struct Body<consul::ServiceConfigResponse> {
  static void encode(const consul::ServiceConfigResponse& reply, std::vector<std::byte>& out) {
    consul::encode_service_config_response(reply, out);
  }
};

namespace {

constexpr std::string_view kServiceDefaults = "service-defaults";
constexpr std::string_view kProxyDefaults = "proxy-defaults";
constexpr std::string_view kExportedServices = "exported-services";
constexpr std::string_view kGlobal = "global";

// A nil of a request becomes a whole structure. Far beyond this, that would not be decoded again.
constexpr std::size_t kEntryMax = 16U << 20;

template <class Entry>
Entry taken(boost::system::result<Entry> entry) {
  if (!entry) throw Refusal{"codec.decoder: " + entry.error().message()};
  normalize(*entry);
  return *std::move(entry);
}

template <class Entry>
void check(const Entry& entry) {
  if (const auto wrong = refuse(entry); !wrong.empty()) throw Refusal{wrong};
}

enum class For { Writing, Deleting };

template <class Entry>
void prepare_structure(std::vector<std::byte>& bytes, For purpose) {
  const auto entry = taken(consul::decode<Entry>(bytes));
  if (purpose == For::Writing) check(entry);
  bytes.clear();
  consul::encode(entry, bytes);
}

/// Makes of an entry what is stored. Throws Refusal when it may not be.
void prepare_request(consul::ConfigEntryRequest& request, For purpose) {
  auto& bytes = request.entry.bytes;
  if (request.kind == kProxyDefaults) {
    const auto entry = taken(consul::decode_proxy_defaults(bytes));
    if (purpose == For::Writing) check(entry);
    bytes.clear();
    consul::encode_proxy_defaults(entry, bytes);
    return;
  }
  using Prepare = void (*)(std::vector<std::byte> & bytes, For purpose);
  static const std::map<std::string_view, Prepare> kKinds{
      {kServiceDefaults, prepare_structure<consul::ServiceDefaults>},
      {kExportedServices, prepare_structure<consul::ExportedServices>},
      {"ingress-gateway", prepare_structure<consul::IngressGateway>},
      {"service-resolver", prepare_structure<consul::ServiceResolver>},
      {"service-router", prepare_structure<consul::ServiceRouter>},
      {"service-splitter", prepare_structure<consul::ServiceSplitter>},
      {"terminating-gateway", prepare_structure<consul::TerminatingGateway>}};
  kKinds.at(request.kind)(bytes, purpose); // Body has refused what is no kind
}

/// What of `request` a server of 1.8 could not apply; empty: nothing.
std::string unknown_to_consul(const consul::ConfigEntryRequest& request) {
  if (request.kind == kExportedServices) return request.kind;
  return request.op == "delete-cas" ? request.op : "";
}

void judge_and_propose(
    Server& server,
    const CallPointer& call,
    consul::ConfigEntryRequest& request,
    Router::Here here,
    Server::Finish finish) {
  if (request.entry.bytes.size() > kEntryMax)
    return call->fail("the config entry has more than 16 MiB, with all its fields written out: "
                      "give it fewer or shorter elements");
  const auto machine = server.machine();
  if (!machine) return server.held_calls().take(call);
  if (const auto novelty = unknown_to_consul(request); !novelty.empty()) {
    const auto mixed = server.has_consul_servers();
    if (!mixed.has_value())
      return server.router().again(
          call, terms_of_write(server, request.datacenter), std::move(here));
    if (*mixed)
      return call->fail("a server of the cluster is a Consul that does not know " + novelty);
  }
  const auto head = consul::decode_config_entry_head(request.entry.bytes);
  if (!head) return call->fail("codec.decoder: " + head.error().message());
  const auto* entry = request.op.starts_with("delete") ? nullptr : &request.entry;
  if (discovery_chains::is_costly(*machine->snapshot(), request.kind, head->name, entry))
    return call->fail(
        "the discovery chains that this change touches are too long, all together: give "
        "them fewer listeners, routes or datacenters to fail over to");
  request.datacenter = server.config().datacenter;
  std::vector<std::byte> command{static_cast<std::byte>(CommandType::ConfigEntry)};
  consul::encode_config_entry(request, command);
  server.propose(
      call,
      std::move(command),
      terms_of_write(server, request.datacenter),
      std::move(here),
      std::move(finish));
}

/// On a worker: to follow the chains takes long, and a loop has other connections.
void propose(
    Server& server,
    const CallPointer& call,
    consul::ConfigEntryRequest& request,
    Router::Here here,
    Server::Finish finish) {
  server.query_workers().post([&server, call, asked = std::move(request), here, finish]() mutable {
    try {
      judge_and_propose(server, call, asked, std::move(here), std::move(finish));
    } catch (const Failure& failure) {
      call->fail(failure.what());
    }
  });
}

void apply(
    Server& server,
    const CallPointer& call,
    consul::ConfigEntryRequest& request,
    Router::Here here) {
  prepare_request(request, For::Writing);
  if (request.op != "upsert-cas") request.op = "upsert";
  propose(server, call, request, std::move(here), [](Call& answered, std::string_view answer) {
    answered.reply(std::as_bytes(std::span{answer}));
  });
}

void erase(
    Server& server,
    const CallPointer& call,
    consul::ConfigEntryRequest& request,
    Router::Here here) {
  prepare_request(request, For::Deleting);
  // Source: Consul 1.11, ConfigEntryDeleteResponse.
  const auto checks = request.op == "delete-cas";
  if (!checks) request.op = "delete";
  propose(server, call, request, std::move(here), [checks](Call& answered, std::string_view done) {
    if (!checks) return reply_empty(answered);
    std::vector<std::byte> reply;
    msgpack::Writer writer{reply};
    writer.map(1);
    writer.string("Deleted");
    writer.boolean(msgpack::Reader{std::as_bytes(std::span{done})}.boolean());
    answered.reply(reply);
  });
}

void refuse_kind(const std::string& kind) {
  if (!consul::is_config_entry_kind(kind)) throw Refusal{"invalid config entry kind: " + kind};
}

void get(
    const Reader& state,
    const consul::ConfigEntryQuery& request,
    Interest& interest,
    consul::ConfigEntryResponse& reply) {
  refuse_kind(request.kind);
  interest.keys.push_back(config_entries::key_of(request.kind, request.name));
  reply.index = get_index(state, kConfigEntriesIndex);
  reply.entry = config_entries::get(state, request.kind, request.name);
}

void list(
    const Reader& state,
    const consul::ConfigEntryQuery& request,
    Interest& interest,
    consul::IndexedConfigEntries& reply) {
  if (!request.kind.empty()) refuse_kind(request.kind);
  interest.prefixes.push_back(config_entries::prefix_of_kind(request.kind));
  reply.index = get_index(state, kConfigEntriesIndex);
  reply.kind = request.kind;
  reply.entries.emplace();
  for (auto& [_, entry] : config_entries::list(state, request.kind))
    reply.entries->push_back(std::move(entry));
}

void list_all(
    const Reader& state,
    const consul::DCSpecificRequest&,
    Interest& interest,
    consul::IndexedGenericConfigEntries& reply) {
  interest.prefixes.push_back(config_entries::prefix_of_kind(""));
  reply.index = get_index(state, kConfigEntriesIndex);
  reply.entries = config_entries::list(state, "");
}

/// Entries as they are asked for, each read once.
class Defaults {
public:
  Defaults(const Reader& state, Interest& interest) : state_{state}, interest_{interest} {}

  /// Null without one.
  const consul::ServiceDefaults* of_service(std::string_view name) {
    const auto [at, first] = services_.try_emplace(fold(name));
    if (first) {
      if (const auto entry = find(kServiceDefaults, name)) {
        at->second = taken(consul::decode<consul::ServiceDefaults>(entry->entry.bytes));
      }
    }
    return at->second ? &*at->second : nullptr;
  }

  std::optional<consul::ProxyDefaults> of_proxies() {
    const auto entry = find(kProxyDefaults, kGlobal);
    if (!entry) return std::nullopt;
    return taken(consul::decode_proxy_defaults(entry->entry.bytes));
  }

private:
  std::optional<consul::ConfigEntry> find(std::string_view kind, std::string_view name) {
    interest_.keys.push_back(config_entries::key_of(kind, name));
    return config_entries::get(state_, kind, name);
  }

  const Reader& state_;
  Interest& interest_;
  std::map<std::string, std::optional<consul::ServiceDefaults>> services_;
};

void resolve_service_config(
    const Reader& state,
    const consul::ServiceConfigRequest& request,
    Interest& interest,
    consul::ServiceConfigResponse& reply) {
  Defaults defaults{state, interest};
  const auto proxy = defaults.of_proxies();
  reply = consul::resolve_service_config(
      request, proxy ? &*proxy : nullptr, [&](std::string_view name) {
        return defaults.of_service(name);
      });
  reply.index = get_index(state, kConfigEntriesIndex);
}

} // namespace

void add_config_entries(Endpoints& endpoints) {
  using Size = Endpoints::Size;
  endpoints.write<consul::ConfigEntryRequest>("ConfigEntry.Apply", apply);
  endpoints.write<consul::ConfigEntryRequest>("ConfigEntry.Delete", erase);
  endpoints.read<consul::ConfigEntryQuery, consul::ConfigEntryResponse>(
      "ConfigEntry.Get", Size::Small, get);
  endpoints.read<consul::ConfigEntryQuery, consul::IndexedConfigEntries>(
      "ConfigEntry.List", Size::Large, list);
  endpoints.read<consul::DCSpecificRequest, consul::IndexedGenericConfigEntries>(
      "ConfigEntry.ListAll", Size::Large, list_all);
  endpoints.read<consul::ServiceConfigRequest, consul::ServiceConfigResponse>(
      "ConfigEntry.ResolveServiceConfig", Size::Large, resolve_service_config);
}

} // namespace switchyard::catalog
