#include <switchyard/bytes.hpp>
#include <switchyard/failure.hpp>

#include <plugins/catalog/machine/apply.hpp>
#include <plugins/catalog/machine/parts.hpp>
#include <plugins/catalog/machine/peering_commands.hpp>
#include <plugins/catalog/state/autopilot.hpp>
#include <plugins/catalog/state/bounded.hpp>
#include <plugins/catalog/state/checks.hpp>
#include <plugins/catalog/state/config_entries.hpp>
#include <plugins/catalog/state/connect_ca.hpp>
#include <plugins/catalog/state/coordinates.hpp>
#include <plugins/catalog/state/federation_states.hpp>
#include <plugins/catalog/state/imported.hpp>
#include <plugins/catalog/state/intentions.hpp>
#include <plugins/catalog/state/kvs.hpp>
#include <plugins/catalog/state/prepared_queries.hpp>
#include <plugins/catalog/state/record.hpp>
#include <plugins/catalog/state/refusal.hpp>
#include <plugins/catalog/state/registration.hpp>
#include <plugins/catalog/state/txn.hpp>
#include <proto/consul/catalog.hpp>
#include <proto/consul/kvs.hpp>
#include <proto/consul/prepared_query.hpp>
#include <proto/consul/server.hpp>
#include <proto/consul/state_record.hpp>
#include <proto/msgpack/writer.hpp>

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace switchyard::catalog {
namespace {

// Only transactions have larger results.
constexpr std::size_t kSmallResult = 64U << 10;
constexpr std::string_view kResultsDropped =
    "the transaction has been applied, but too many large results are under way to tell how";

/// What the commands of one type work with.
struct Context {
  Changes& transaction;
  std::uint64_t index;
  const sessions::Delayed& delayed;
};

std::string answer(const std::vector<std::byte>& bytes) {
  return Result::answer({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
}

std::string nothing() {
  std::vector<std::byte> bytes;
  msgpack::Writer{bytes}.nil();
  return answer(bytes);
}

std::string boolean(bool value) {
  std::vector<std::byte> bytes;
  msgpack::Writer{bytes}.boolean(value);
  return answer(bytes);
}

std::string number(std::uint64_t value) {
  std::vector<std::byte> bytes;
  msgpack::Writer{bytes}.unsigned_integer(value);
  return answer(bytes);
}

std::string text(std::string_view value) {
  std::vector<std::byte> bytes;
  msgpack::Writer{bytes}.string(value);
  return answer(bytes);
}

std::string apply_register(const Context& context, consul::RegisterRequest& request) {
  take_over_peer(request);
  Bounded bounded{context.transaction};
  at_peer(bounded, request.peer_name, [&](Transaction& transaction) {
    register_all(transaction, context.index, request, context.delayed);
  });
  return nothing();
}

std::string apply_deregister(const Context& context, consul::DeregisterRequest& request) {
  at_peer(context.transaction, request.peer_name, [&](Transaction& transaction) {
    const auto index = context.index;
    if (!request.service_id.empty()) {
      deregister_service(transaction, index, request.node, request.service_id, context.delayed);
    } else if (!request.check_id.empty()) {
      checks::erase(transaction, index, request.node, request.check_id, context.delayed);
    } else {
      deregister_node(transaction, index, request.node, context.delayed);
    }
  });
  return nothing();
}

std::string apply_kvs(const Context& context, consul::KVSRequest& request) {
  auto& [transaction, index, _] = context;
  auto& entry = request.dir_ent;
  const std::string_view op = request.op;
  if (op == "set") {
    kvs::set(transaction, index, entry, false);
    return nothing();
  }
  if (op == "delete") {
    kvs::erase(transaction, index, entry.key);
    return nothing();
  }
  if (op == "delete-tree") {
    kvs::erase_tree(transaction, index, entry.key);
    return nothing();
  }
  if (op == "delete-cas") {
    return boolean(kvs::check_and_erase(transaction, index, entry.key, entry.modify_index));
  }
  if (op == "cas") return boolean(kvs::check_and_set(transaction, index, entry));
  if (op == "lock") return boolean(kvs::lock(transaction, index, entry));
  if (op == "unlock") return boolean(kvs::unlock(transaction, index, entry));
  throw Refusal{"Invalid KVS operation '" + request.op + "'"};
}

std::string apply_session(const Context& context, consul::SessionRequest& request) {
  if (request.op == "create") {
    sessions::create(context.transaction, context.index, request.session);
    return text(request.session.id);
  }
  if (request.op == "destroy") {
    sessions::destroy(context.transaction, context.index, request.session.id, context.delayed);
    return nothing();
  }
  throw Refusal{"Invalid Session operation '" + request.op + "'"};
}

std::string apply_prepared_query(const Context& context, consul::PreparedQueryRequest& request) {
  if (!request.query) throw Refusal{"Missing Query ID"};
  if (request.op == "create" || request.op == "update") {
    prepared_queries::set(context.transaction, context.index, *request.query);
    return nothing();
  }
  if (request.op == "delete") {
    prepared_queries::erase(context.transaction, context.index, request.query->id);
    return nothing();
  }
  throw Refusal{"Invalid PreparedQuery operation '" + request.op + "'"};
}

std::string apply_txn(const Context& context, consul::TxnRequest& request) {
  auto& [transaction, index, delayed] = context;
  if (!request.ops) request.ops.emplace();
  const auto response = txn::apply(transaction, index, *request.ops, delayed);
  if (!response) return Result::refusal("the transaction is done, but its results are too large");
  std::vector<std::byte> bytes;
  consul::encode(*response, bytes);
  return answer(bytes);
}

std::string apply_autopilot(const Context& context, consul::AutopilotSetConfigRequest& request) {
  if (request.cas) {
    return boolean(autopilot::check_and_set(context.transaction, context.index, request.config));
  }
  autopilot::set(context.transaction, context.index, request.config);
  return nothing();
}

std::string apply_tombstones(const Context& context, consul::TombstoneRequest& request) {
  if (request.op != "reap") throw Refusal{"Invalid Tombstone operation '" + request.op + "'"};
  kvs::reap(context.transaction, request.reap_index);
  return nothing();
}

std::string apply_intention(const Context& context, consul::IntentionRequest& request) {
  if (request.op == "create" || request.op == "update") {
    intentions::set(context.transaction, context.index, std::move(request.intention));
    return nothing();
  }
  if (request.op == "delete") {
    intentions::erase(context.transaction, context.index, request.intention.id);
    return nothing();
  }
  throw Refusal{"Invalid Intention operation '" + request.op + "'"};
}

std::string apply_connect_ca(const Context& context, consul::CARequest& request) {
  auto& [transaction, index, _] = context;
  const auto set_roots = [&] {
    auto roots = std::move(request.roots).value_or(std::vector<consul::CARoot>{});
    return connect_ca::set_roots(
        context.transaction, context.index, request.index, std::move(roots));
  };
  if (request.op == "set-config") {
    if (request.config.modify_index != 0) {
      return boolean(connect_ca::check_and_configure(transaction, index, request.config));
    }
    connect_ca::configure(transaction, index, request.config);
    return nothing();
  }
  if (request.op == "set-roots") return boolean(set_roots());
  if (request.op == "set-roots-config") { // Consul gives the second half the next index
    return boolean(
        set_roots() && connect_ca::check_and_configure(transaction, index + 1, request.config));
  }
  if (request.op == "set-provider-state") {
    connect_ca::set_provider_state(transaction, index, request.provider_state);
    return boolean(true);
  }
  if (request.op == "delete-provider-state") {
    connect_ca::erase_provider_state(transaction, request.provider_state.id);
    return boolean(true);
  }
  if (request.op == "increment-provider-serial")
    return number(connect_ca::take_serial(transaction));
  throw Refusal{"Invalid CA operation '" + request.op + "'"};
}

std::string
apply_federation_state(const Context& context, consul::FederationStateRequest& request) {
  if (request.op == "upsert") {
    federation_states::set(context.transaction, context.index, std::move(request.state));
    return boolean(true);
  }
  if (request.op == "delete") {
    federation_states::erase(context.transaction, context.index, request.state.datacenter);
    return nothing();
  }
  throw Refusal{"invalid federation state operation type: " + request.op};
}

[[noreturn]] void fail(std::uint64_t index, const boost::system::error_code& error) {
  throw Failure{
      SY_INVALID,
      "the command at index " + std::to_string(index) + " does not decode: " + error.message()};
}

std::string apply_config_entry(const Context& context, std::span<const std::byte> body) {
  const auto request = consul::decode_config_entry_request(body, kStateLimits);
  if (!request) fail(context.index, request.error());
  auto& [transaction, index, _] = context;
  const consul::ConfigEntry entry{request->kind, request->entry};
  const auto& op = request->op;
  const auto checks = op == "upsert-cas" || op == "delete-cas";
  if (checks && !config_entries::is_current(transaction, entry)) return boolean(false);
  if (op == "upsert" || op == "upsert-cas") {
    config_entries::set(transaction, index, entry);
    return boolean(true);
  }
  if (op == "delete" || op == "delete-cas") {
    config_entries::erase(transaction, index, entry);
    return checks ? boolean(true) : nothing();
  }
  throw Refusal{"invalid config entry operation type: " + op};
}

/// The only command that is no structure but a list.
std::string apply_coordinates(const Context& context, std::span<const std::byte> body) {
  const auto coordinates = consul::decode_coordinates(body, kStateLimits);
  if (!coordinates) fail(context.index, coordinates.error());
  coordinates::update(context.transaction, context.index, *coordinates);
  return nothing();
}

template <class Request>
std::string decoded(
    std::string (*apply_one)(const Context&, Request&),
    const Context& context,
    std::span<const std::byte> body) {
  auto request = consul::decode<Request>(body, kStateLimits);
  if (!request) fail(context.index, request.error());
  return apply_one(context, *request);
}

/// Nothing for a type that is not known here.
std::optional<std::string>
apply_typed(const Context& context, CommandType type, std::span<const std::byte> body) {
  switch (type) {
  case CommandType::Register: return decoded(apply_register, context, body);
  case CommandType::Deregister: return decoded(apply_deregister, context, body);
  case CommandType::Kvs: return decoded(apply_kvs, context, body);
  case CommandType::Session: return decoded(apply_session, context, body);
  case CommandType::Tombstone: return decoded(apply_tombstones, context, body);
  case CommandType::CoordinateBatchUpdate: return apply_coordinates(context, body);
  case CommandType::PreparedQuery: return decoded(apply_prepared_query, context, body);
  case CommandType::Txn: return decoded(apply_txn, context, body);
  case CommandType::ConfigEntry: return apply_config_entry(context, body);
  case CommandType::Autopilot: return decoded(apply_autopilot, context, body);
  case CommandType::Intention: return decoded(apply_intention, context, body);
  case CommandType::ConnectCA: return decoded(apply_connect_ca, context, body);
  case CommandType::ConnectCALeaf: return number(context.index); // changes nothing in Consul either
  case CommandType::FederationState: return decoded(apply_federation_state, context, body);
  default: break;
  }
  const std::string_view message{reinterpret_cast<const char*>(body.data()), body.size()};
  if (apply_peering(context.transaction, context.index, type, message)) return nothing();
  return std::nullopt;
}

} // namespace

std::string apply(
    Changes& transaction,
    std::uint64_t index,
    std::span<const std::byte> command,
    const sessions::Delayed& delayed) {
  if (command.empty()) throw Failure{SY_INVALID, "a command without a type"};
  const auto type = static_cast<std::uint8_t>(command[0]);
  std::vector<std::pair<std::string, std::chrono::nanoseconds>> delays;
  const sessions::Delayed later = [&](const std::string& key, std::chrono::nanoseconds delay) {
    delays.emplace_back(key, delay); // counts once nothing is undone any more
  };
  transaction.mark();
  try {
    const auto known = static_cast<CommandType>(type & ~unsigned{kIgnoreUnknown});
    auto result = apply_typed({transaction, index, later}, known, command.subspan(1));
    if (!result && (type & kIgnoreUnknown) == 0) {
      throw Failure{
          SY_UNSUPPORTED,
          "the command at index " + std::to_string(index) + " is of type " + std::to_string(type) +
              ", which this version of the catalog does not know"};
    }
    transaction.keep();
    for (const auto& [key, delay] : delays)
      delayed(key, delay);
    return result ? *std::move(result) : nothing();
  } catch (const Refusal& refusal) {
    transaction.undo();
    return Result::refusal(refusal.what());
  }
}

std::vector<std::string> apply_all(
    Changes& transaction,
    std::span<const sy_raft_entry> entries,
    const sessions::Delayed& delayed,
    std::size_t results_bytes) {
  std::vector<std::string> results;
  results.reserve(entries.size());
  std::optional<Parts> parts; // few batches have any
  const auto apply_entry = [&](const sy_raft_entry& entry) {
    if (entry.extensions.size == 0)
      return apply(transaction, entry.index, view(entry.data), delayed);
    if (!parts) parts.emplace(transaction);
    const auto command = parts->join(entry);
    if (!command) return std::string{};
    return apply(transaction, entry.index, std::as_bytes(std::span{*command}), delayed);
  };
  std::size_t bytes = 0;
  for (const auto& entry : entries) {
    auto result = apply_entry(entry);
    const auto dropped = bytes > results_bytes && result.size() > kSmallResult;
    results.push_back(dropped ? Result::refusal(kResultsDropped) : std::move(result));
    bytes += results.back().size();
  }
  if (parts) parts->keep();
  return results;
}

} // namespace switchyard::catalog
