#include <switchyard/registrar.hpp>

#include <plugins/catalog/instance.hpp>
#include <plugins/catalog/interface/state.hpp>
#include <plugins/catalog/interface/tables.hpp>
#include <plugins/catalog/state/imported.hpp>
#include <plugins/catalog/state/record.hpp>

namespace switchyard::catalog {
namespace {

constexpr std::uint64_t kTimeoutMax = 86'400'000'000'000; // a day

std::string_view text(sy_bytes bytes) {
  return {static_cast<const char*>(bytes.data), bytes.size};
}

/// False: the visitor has seen enough.
bool show(
    std::string_view key, std::string_view record, sy_catalog_visit visit, void* context) noexcept {
  const auto table = static_cast<Table>(key.front());
  key.remove_prefix(1);
  const bool indexed = table != Table::ServicesOfName && table != Table::Coordinates;
  const auto object = indexed ? object_of(record) : std::as_bytes(std::span{record});
  const auto index = indexed ? decode_index(record) : 0;
  return visit(context, {key.data(), key.size()}, to_c(object), index) == 0;
}

const Reader& state_of(const sy_catalog_reader* reader) {
  return *static_cast<const Reader*>(reader->provider_data);
}

/// Has `look(state, table)` look at the table of that name, which may be one of a peer. False:
/// there is none, or `look` says so.
template <class Look>
bool look_at(const sy_catalog_reader* reader, std::string_view name, Look look) {
  const auto peer = peer_of_index(name);
  if (!peer.empty()) name.remove_prefix(index_prefix(peer).size());
  const auto table = table_named(name);
  if (!table) return false;
  if (peer.empty()) return look(state_of(reader), *table);
  return look(ImportedReader{state_of(reader), peer}, *table);
}

/// Indexes of what was imported are called as in a snapshot.
bool find(const Reader& state, Table table, std::string_view key, std::string& record) {
  const auto peer = table == Table::Indexes ? peer_of_index(key) : std::string_view{};
  if (peer.empty()) return state.get(Key{table, key}.bytes(), record);
  key.remove_prefix(index_prefix(peer).size());
  return ImportedReader{state, peer}.get(Key{table, key}.bytes(), record);
}

sy_status
get(const sy_catalog_reader* reader,
    sy_string table,
    sy_bytes key,
    sy_catalog_visit visit,
    void* context) {
  return at_boundary([&] {
    const bool found = look_at(reader, view(table), [&](const Reader& state, Table named) {
      std::string record;
      if (!find(state, named, text(key), record)) return false;
      show(Key{named, text(key)}.bytes(), record, visit, context);
      return true;
    });
    return found ? SY_OK : SY_NOT_FOUND;
  });
}

sy_status scan(
    const sy_catalog_reader* reader,
    sy_string table,
    sy_bytes prefix,
    sy_catalog_visit visit,
    void* context) {
  return at_boundary([&] {
    const bool found = look_at(reader, view(table), [&](const Reader& state, Table named) {
      state.scan(Key{named, text(prefix)}, [&](std::string_view key, std::string_view record) {
        return show(key, record, visit, context);
      });
      return true;
    });
    return found ? SY_OK : SY_NOT_FOUND;
  });
}

Server& server_of(void* provider) {
  return Plugin<Instance>::of(provider).server();
}

sy_status read(void* provider, sy_catalog_read read, void* context) {
  return at_boundary([&] {
    const auto& server = server_of(provider);
    auto& reads = Plugin<Instance>::of(provider).foreign_reads();
    const auto under_way = reads.begin(); // ends after the state has been let go
    const auto machine = server.machine();
    if (!under_way || !machine) return SY_AGAIN;
    const auto restores = machine->restores(); // first: an old state never has the new number
    WhileOpen state{machine->snapshot(), [&] { return reads.admitted() && server.machine(); }};
    sy_catalog_reader reader{};
    reader.struct_size = sizeof reader;
    reader.provider_data = static_cast<Reader*>(&state);
    reader.index = state.index();
    reader.get = get;
    reader.scan = scan;
    reader.restores = restores;
    read(context, &reader);
    return state.given_up() ? SY_AGAIN : SY_OK;
  });
}

sy_status propose(
    void* provider,
    std::uint32_t type,
    sy_bytes command,
    std::uint64_t timeout,
    sy_raft_done done,
    void* context) {
  if (type > 0xff || timeout == 0 || timeout > kTimeoutMax || done == nullptr) return SY_INVALID;
  return at_boundary([&] {
    std::vector<std::byte> whole{static_cast<std::byte>(type)};
    const auto body = view(command);
    whole.insert(whole.end(), body.begin(), body.end());
    return server_of(provider).propose(
        std::move(whole),
        std::chrono::nanoseconds{timeout},
        [done, context](const RaftOutcome& outcome) {
          auto error = make_error();
          fill(&error, outcome.status, outcome.error);
          done(
              context,
              outcome.status,
              outcome.index,
              to_c(outcome.result),
              outcome.status == SY_OK ? nullptr : &error);
        });
  });
}

constexpr sy_catalog_state kState = {
    .registrar = Registrar<Instance>::describe(sizeof(sy_catalog_state)),
    .read = read,
    .propose = propose};

} // namespace

const sy_catalog_state& state_table() noexcept {
  return kState;
}

} // namespace switchyard::catalog
