#include <plugins/catalog/endpoints/command.hpp>
#include <plugins/catalog/endpoints/endpoints.hpp>
#include <plugins/catalog/endpoints/replies.hpp>
#include <plugins/catalog/state/kvs.hpp>
#include <plugins/catalog/state/record.hpp>
#include <proto/consul/kvs.hpp>

#include <algorithm>

namespace switchyard::catalog {
namespace {

void get(
    const Reader& state,
    const consul::KeyRequest& request,
    Interest& interest,
    consul::IndexedDirEntries& reply) {
  const auto& key = interest.keys.emplace_back(kvs::key_of(request.key));
  std::string record;
  const bool found = state.get(key, record);
  reply.index = found ? decode_index(record) : kvs::table_index(state);
  if (found) reply.entries.append(object_of(record));
}

void list(
    const Reader& state,
    const consul::KeyRequest& request,
    Interest& interest,
    consul::IndexedDirEntries& reply) {
  interest.prefixes.push_back(kvs::key_of(request.key));
  std::uint64_t highest = 0;
  state.scan(kvs::key_of(request.key), [&](std::string_view, std::string_view record) {
    reply.entries.append(object_of(record));
    highest = std::max(highest, decode_index(record));
    return true;
  });
  reply.index = kvs::prefix_index(state, request.key, highest);
}

/// Keys, or with a separator what they begin with up to the first one behind the prefix, once.
void list_keys(
    const Reader& state,
    const consul::KeyListRequest& request,
    Interest& interest,
    consul::IndexedKeyList& reply) {
  const auto prefix = kvs::key_of(request.prefix);
  interest.prefixes.push_back(prefix);
  std::uint64_t highest = 0;
  std::vector<std::string> keys;
  state.scan(prefix, [&](std::string_view key, std::string_view record) {
    highest = std::max(highest, decode_index(record));
    auto shown = key;
    if (!request.seperator.empty()) {
      const auto at = key.find(request.seperator, prefix.size());
      if (at != std::string_view::npos) shown = key.substr(0, at + request.seperator.size());
    }
    shown.remove_prefix(1); // of the table
    if (keys.empty() || keys.back() != shown) keys.emplace_back(shown);
    return true;
  });
  reply.index = kvs::prefix_index(state, request.prefix, highest);
  if (!keys.empty()) reply.keys = std::move(keys);
}

/// True where clients look at what comes back; of the other operations it is false even when they
/// have succeeded.
bool tells(std::string_view op) {
  return op == "delete-cas" || op == "cas" || op == "lock" || op == "unlock";
}

void apply(
    Server& server, const CallPointer& call, consul::KVSRequest& request, Router::Here here) {
  auto& entry = request.dir_ent;
  if (entry.key.empty() && request.op != "delete-tree") throw Refusal{"Must provide key"};
  if (request.op == "lock" && server.lock_delays().has(entry.key, LockDelays::Clock::now()))
    return reply_boolean(*call, false);
  server.propose(
      call,
      command(CommandType::Kvs, request),
      terms_of_write(server, request.datacenter),
      std::move(here),
      [told = tells(request.op)](Call& answered, std::string_view answer) {
        if (!told) return reply_boolean(answered, false);
        answered.reply(std::as_bytes(std::span{answer}));
      });
}

} // namespace

void add_kvs(Endpoints& endpoints) {
  using Size = Endpoints::Size;
  endpoints.read<consul::KeyRequest, consul::IndexedDirEntries>("KVS.Get", Size::Small, get);
  endpoints.read<consul::KeyRequest, consul::IndexedDirEntries>("KVS.List", Size::Large, list);
  endpoints.read<consul::KeyListRequest, consul::IndexedKeyList>(
      "KVS.ListKeys", Size::Large, list_keys);
  endpoints.write<consul::KVSRequest>("KVS.Apply", apply);
}

} // namespace switchyard::catalog
