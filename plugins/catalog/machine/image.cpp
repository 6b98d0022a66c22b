#include <switchyard/failure.hpp>

#include <plugins/catalog/machine/image.hpp>
#include <plugins/catalog/machine/parts.hpp>
#include <plugins/catalog/state/autopilot.hpp>
#include <plugins/catalog/state/checks.hpp>
#include <plugins/catalog/state/config_entries.hpp>
#include <plugins/catalog/state/connect_ca.hpp>
#include <plugins/catalog/state/coordinates.hpp>
#include <plugins/catalog/state/federation_states.hpp>
#include <plugins/catalog/state/imported.hpp>
#include <plugins/catalog/state/indexes.hpp>
#include <plugins/catalog/state/intentions.hpp>
#include <plugins/catalog/state/kvs.hpp>
#include <plugins/catalog/state/message.hpp>
#include <plugins/catalog/state/nodes.hpp>
#include <plugins/catalog/state/peering_secrets.hpp>
#include <plugins/catalog/state/peerings.hpp>
#include <plugins/catalog/state/prepared_queries.hpp>
#include <plugins/catalog/state/record.hpp>
#include <plugins/catalog/state/services.hpp>
#include <plugins/catalog/state/sessions.hpp>
#include <plugins/catalog/state/trust_bundles.hpp>
#include <proto/consul/catalog.hpp>
#include <proto/consul/kvs.hpp>
#include <proto/consul/server.hpp>
#include <proto/consul/session.hpp>
#include <proto/consul/state_record.hpp>
#include <proto/msgpack/reader.hpp>
#include <proto/msgpack/writer.hpp>
#include <proto/snapshot/state.hpp>

#include <string>
#include <vector>

namespace switchyard::catalog {
namespace {

using snapshot::RecordType;

constexpr std::size_t kPieceBytes = 64U << 10;
constexpr std::size_t kBatchBytes = 256U << 10;

/// Records are written in Consul's order of their types.
class Writer {
public:
  Writer(const Snapshot& state, const std::function<void(std::span<const std::byte>)>& sink)
      : state_{state}, peers_{peers_of(state)}, sink_{sink} {}

  void write() {
    snapshot::begin_state(state_.index(), piece_);
    registrations(state_);
    for (const auto& peer : peers_)
      registrations(ImportedReader{state_, peer});
    coordinates();
    all(Table::Sessions, RecordType::Session);
    all(Table::Kvs, RecordType::Kvs);
    tombstones();
    all(Table::Queries, RecordType::PreparedQuery);
    all(Table::Autopilot, RecordType::Autopilot);
    all(Table::Intentions, RecordType::Intention);
    all(Table::CARoots, RecordType::ConnectCaRoot);
    all(Table::CAProviders, RecordType::ConnectCaProviderState);
    all(Table::CAConfiguration, RecordType::ConnectCaConfig);
    config_entries();
    federation_states();
    indexes(state_, "");
    for (const auto& peer : peers_)
      indexes(ImportedReader{state_, peer}, index_prefix(peer));
    messages(Table::Peerings, RecordType::Peering);
    messages(Table::TrustBundles, RecordType::PeeringTrustBundle);
    messages(Table::PeeringSecrets, RecordType::PeeringSecrets);
    snapshot::begin_record(RecordType::ChunkingState, piece_);
    msgpack::Writer{piece_}.object(parts_of(state_));
    sink_(piece_);
  }

private:
  /// Records that are stored as they go over the wire.
  void all(Table table, RecordType type) {
    state_.scan(Key{table}, [&](std::string_view, std::string_view record) {
      snapshot::begin_record(type, piece_);
      msgpack::Writer{piece_}.object(object_of(record));
      pass();
      return true;
    });
  }

  /// Records that are messages of protobuf: each a string.
  void messages(Table table, RecordType type) {
    state_.scan(Key{table}, [&](std::string_view, std::string_view record) {
      snapshot::begin_record(type, piece_);
      msgpack::Writer{piece_}.string(message_in(record));
      pass();
      return true;
    });
  }

  /// A node, then again with each of its services and of its checks.
  void registrations(const Reader& state) {
    state.scan(Key{Table::Nodes}, [&](std::string_view, std::string_view record) {
      const auto node = read_record<consul::Node>(record);
      auto request = consul::registration_of(node);
      request.create_index = node.create_index;
      request.modify_index = node.modify_index;
      registration(request);
      for (auto& service : services::list_of_node(state, node.node)) {
        request.service = std::move(service);
        registration(request);
      }
      request.service.reset();
      for (auto& check : checks::list_of_node(state, node.node)) {
        request.check = std::move(check);
        request.check->node = node.node; // its case may be older, and is compared
        registration(request);
      }
      return true;
    });
  }

  void registration(const consul::RegisterRequest& request) {
    snapshot::begin_record(RecordType::Register, piece_);
    consul::encode(request, piece_);
    pass();
  }

  /// Each in a list of its own.
  void coordinates() {
    state_.scan(Key{Table::Coordinates}, [&](std::string_view, std::string_view record) {
      snapshot::begin_record(RecordType::Coordinates, piece_);
      msgpack::Writer writer{piece_};
      writer.array(1);
      writer.object(std::as_bytes(std::span{record}));
      pass();
      return true;
    });
  }

  /// As Consul does: entries without a value.
  void tombstones() {
    state_.scan(Key{Table::Tombstones}, [&](std::string_view key, std::string_view record) {
      consul::DirEntry entry;
      entry.key = key.substr(1);
      entry.modify_index = decode_index(record);
      snapshot::begin_record(RecordType::Tombstone, piece_);
      consul::encode(entry, piece_);
      pass();
      return true;
    });
  }

  void config_entries() {
    for (auto& [kind, entry] : config_entries::list(state_, "")) {
      consul::ConfigEntryRequest request;
      request.kind = kind;
      request.entry = std::move(entry);
      snapshot::begin_record(RecordType::ConfigEntry, piece_);
      consul::encode_config_entry(request, piece_);
      pass();
    }
  }

  void federation_states() {
    for (auto& state : federation_states::list(state_)) {
      consul::FederationStateRequest request;
      request.op = "upsert";
      request.state = std::move(state);
      snapshot::begin_record(RecordType::FederationState, piece_);
      consul::encode(request, piece_);
      pass();
    }
  }

  void indexes(const Reader& state, const std::string& prefix) {
    state.scan(Key{Table::Indexes}, [&](std::string_view key, std::string_view record) {
      snapshot::begin_record(RecordType::Index, piece_);
      msgpack::Writer writer{piece_};
      writer.map(2);
      writer.string("Key");
      writer.string(prefix + std::string{key.substr(1)});
      writer.string("Value");
      writer.unsigned_integer(decode_index(record));
      pass();
      return true;
    });
  }

  void pass() {
    if (piece_.size() < kPieceBytes) return;
    sink_(piece_);
    piece_.clear();
  }

  const Snapshot& state_;
  const std::vector<std::string> peers_;
  const std::function<void(std::span<const std::byte>)>& sink_;
  std::vector<std::byte> piece_;
};

template <consul::Structured Type>
Type object_in(const snapshot::Record& record) {
  auto object = consul::decode<Type>(record.object, kStateLimits);
  if (!object) throw Failure{SY_INVALID, "a record of the snapshot does not decode"};
  return *std::move(object);
}

template <Message Type>
Type message_of(const snapshot::Record& record) {
  return read_message<Type>(msgpack::Reader{record.object}.string());
}

void take_index(Transaction& transaction, std::span<const std::byte> object) {
  msgpack::Reader reader{object};
  std::string_view name;
  std::uint64_t value = 0;
  const auto pairs = reader.map();
  for (std::uint32_t i = 0; i < pairs && reader.progress() == msgpack::Progress::Good; ++i) {
    const auto key = reader.string();
    if (key == "Key") {
      name = reader.string();
    } else if (key == "Value") {
      value = reader.unsigned_integer();
    } else {
      reader.skip();
    }
  }
  if (reader.progress() != msgpack::Progress::Good) {
    throw Failure{SY_INVALID, "an index of the snapshot does not decode"};
  }
  const auto peer = peer_of_index(name);
  if (!peer.empty()) name.remove_prefix(index_prefix(peer).size());
  at_peer(transaction, peer, [&](Transaction& own) { set_index(own, name, value); });
}

/// `last_index` is that of the snapshot: before 1.8.3 Consul saved a node without its indexes.
void take_registration(
    Transaction& transaction, const consul::RegisterRequest& request, std::uint64_t last_index) {
  auto node = consul::node_of(request);
  const auto known = request.create_index != 0;
  node.create_index = known ? request.create_index : last_index;
  node.modify_index = known ? request.modify_index : last_index;
  at_peer(transaction, request.peer_name, [&](Transaction& own) {
    nodes::store(own, node);
    if (request.service) services::restore(own, node.node, *request.service);
    if (request.check) checks::restore(own, *request.check);
  });
}

void take_coordinates(Transaction& transaction, std::span<const std::byte> object) {
  const auto coordinates = consul::decode_coordinates(object, kStateLimits);
  if (!coordinates) throw Failure{SY_INVALID, "a coordinate of the snapshot does not decode"};
  for (const auto& coordinate : *coordinates)
    coordinates::restore(transaction, coordinate);
}

consul::ConfigEntryRequest config_entry_in(std::span<const std::byte> object) {
  auto request = consul::decode_config_entry_request(object, kStateLimits);
  if (!request) throw Failure{SY_INVALID, "a config entry of the snapshot does not decode"};
  return *std::move(request);
}

void take_config_entry(Transaction& transaction, std::span<const std::byte> object) {
  const auto request = config_entry_in(object);
  config_entries::restore(transaction, {request.kind, request.entry});
}

void take(Transaction& transaction, const snapshot::Record& record, std::uint64_t last_index) {
  switch (record.type) {
  case RecordType::Register:
    return take_registration(transaction, object_in<consul::RegisterRequest>(record), last_index);
  case RecordType::PreparedQuery:
    prepared_queries::restore(transaction, object_in<consul::PreparedQuery>(record));
    return;
  case RecordType::Coordinates: return take_coordinates(transaction, record.object);
  case RecordType::Session:
    sessions::restore(transaction, object_in<consul::Session>(record));
    return;
  case RecordType::Kvs: kvs::restore(transaction, object_in<consul::DirEntry>(record)); return;
  case RecordType::Tombstone: {
    const auto entry = object_in<consul::DirEntry>(record);
    kvs::restore_tombstone(transaction, entry.key, entry.modify_index);
    return;
  }
  case RecordType::ConfigEntry: return take_config_entry(transaction, record.object);
  case RecordType::Autopilot:
    return autopilot::restore(transaction, object_in<consul::AutopilotConfig>(record));
  case RecordType::Index: take_index(transaction, record.object); return;
  case RecordType::Peering:
    return peerings::restore(transaction, message_of<peerings::Peering>(record));
  case RecordType::PeeringTrustBundle:
    return trust_bundles::restore(transaction, message_of<trust_bundles::TrustBundle>(record));
  case RecordType::PeeringSecrets:
    return peering_secrets::restore(
        transaction, message_of<peering_secrets::PeeringSecrets>(record));
  case RecordType::Intention:
    return intentions::restore(transaction, object_in<consul::Intention>(record));
  case RecordType::ConnectCaRoot:
    return connect_ca::restore(transaction, object_in<consul::CARoot>(record));
  case RecordType::ConnectCaProviderState:
    return connect_ca::restore(transaction, object_in<consul::CAConsulProviderState>(record));
  case RecordType::ConnectCaConfig:
    return connect_ca::restore(transaction, object_in<consul::CAConfiguration>(record));
  case RecordType::FederationState:
    return federation_states::restore(
        transaction, object_in<consul::FederationStateRequest>(record).state);
  case RecordType::ChunkingState: restore_parts(transaction, record.object); return;
  default:
    throw Failure{
        SY_UNSUPPORTED,
        "the snapshot has a record of type " + std::to_string(static_cast<unsigned>(record.type)) +
            ", which this version of the catalog does not know"};
  }
}

bool is_of_peering(const snapshot::Record& record) {
  switch (record.type) {
  case RecordType::Register: return !object_in<consul::RegisterRequest>(record).peer_name.empty();
  case RecordType::ConfigEntry: return config_entry_in(record.object).kind == "exported-services";
  case RecordType::Peering:
  case RecordType::PeeringTrustBundle:
  case RecordType::PeeringSecrets: return true;
  default: return false;
  }
}

/// `visit(record, index of the snapshot)`.
template <class Visit>
void each_record(const ImageSource& source, Visit visit) {
  snapshot::StateReader reader{kStateLimits};
  for (auto piece = source(); !piece.empty(); piece = source()) {
    reader.feed(piece);
    for (;;) {
      const auto record = reader.next();
      if (!record)
        throw Failure{SY_INVALID, "the snapshot is damaged: " + record.error().message()};
      if (!*record) break;
      visit(**record, *reader.last_index());
    }
  }
  if (!reader.complete()) throw Failure{SY_INVALID, "the snapshot ends too early"};
}

} // namespace

void write_image(
    const Snapshot& state, const std::function<void(std::span<const std::byte>)>& sink) {
  Writer{state, sink}.write();
}

void read_image(Store& store, std::uint64_t index, const ImageSource& source) {
  auto transaction = store.begin();
  std::size_t bytes = 0;
  each_record(source, [&](const snapshot::Record& record, std::uint64_t last_index) {
    take(transaction, record, last_index);
    bytes += record.object.size();
    if (bytes < kBatchBytes) return;
    store.commit(transaction, 0);
    bytes = 0;
  });
  store.commit(transaction, index);
}

bool knows_of_peers(const ImageSource& source) {
  bool found = false;
  each_record(source, [&](const snapshot::Record& record, std::uint64_t) {
    found |= is_of_peering(record);
  });
  return found;
}

} // namespace switchyard::catalog
