#include <plugins/catalog/state/fold.hpp>
#include <plugins/catalog/state/imported.hpp>
#include <plugins/catalog/state/indexes.hpp>
#include <plugins/catalog/state/refusal.hpp>
#include <plugins/catalog/state/services.hpp>
#include <plugins/catalog/store/key.hpp>
#include <proto/bexpr/literal.hpp>

#include <algorithm>

namespace switchyard::catalog {
namespace {

constexpr std::size_t kPeerNameMax = 63;
constexpr std::string_view kIndexPrefix = "peer.";

bool is_peer_name(std::string_view name) {
  const auto is_good = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-';
  };
  return !name.empty() && name.size() <= kPeerNameMax && std::ranges::all_of(name, is_good) &&
         name.front() != '-' && name.back() != '-';
}

std::string_view refuse_name(std::string_view peer) {
  if (is_peer_name(fold(peer))) return peer;
  throw Refusal{"there can be no peer named " + bexpr::quote(peer)};
}

} // namespace

ImportedReader::ImportedReader(const Reader& all, std::string_view peer)
    : all_{all}, space_{Key{Table::Imported, {fold(peer)}, ""}.bytes()} {}

bool ImportedReader::get(std::string_view key, std::string& record) const {
  return all_.get(whole(key), record);
}

void ImportedReader::scan(
    std::string_view prefix, std::string_view from, const Visit& visit) const {
  all_.scan(whole(prefix), whole(from), [&](std::string_view key, std::string_view record) {
    return visit(key.substr(space_.size()), record);
  });
}

ImportedTransaction::ImportedTransaction(Transaction& all, std::string_view peer)
    : all_{all}, reader_{all, refuse_name(peer)} {}

bool ImportedTransaction::get(std::string_view key, std::string& record) const {
  return reader_.get(key, record);
}

void ImportedTransaction::scan(
    std::string_view prefix, std::string_view from, const Visit& visit) const {
  reader_.scan(prefix, from, visit);
}

void ImportedTransaction::put(std::string_view key, std::string_view record) {
  all_.put(reader_.whole(key), record);
}

void ImportedTransaction::erase(std::string_view key) {
  all_.erase(reader_.whole(key));
}

void forget_service_names(Transaction& transaction, std::string_view peer) {
  if (!is_peer_name(fold(peer))) return;
  ImportedTransaction imported{transaction, peer};
  if (!services::list(imported).empty()) return;
  std::vector<std::string> keys;
  for (const auto& prefix : {services::index_name(""), std::string{kRenamedIndexPrefix}}) {
    imported.scan(index_key(prefix), [&](std::string_view key, std::string_view) {
      keys.emplace_back(key);
      return true;
    });
  }
  for (const auto& key : keys)
    imported.erase(key);
}

std::vector<std::string> peers_of(const Reader& reader) {
  std::vector<std::string> peers;
  const Key table{Table::Imported};
  std::string from = table.bytes();
  for (bool more = true; more;) {
    more = false;
    reader.scan(table, from, [&](std::string_view key, std::string_view) {
      const auto& peer = peers.emplace_back(key.substr(1, key.find('\0') - 1));
      from = Key{Table::Imported, peer + '\1'}.bytes(); // behind all of its records
      more = true;
      return false;
    });
  }
  return peers;
}

std::string index_prefix(std::string_view peer) {
  return std::string{kIndexPrefix}.append(peer).append(":");
}

std::string_view peer_of_index(std::string_view name) {
  const auto end = name.find(':');
  if (!name.starts_with(kIndexPrefix) || end == std::string_view::npos) return {};
  const auto peer = name.substr(kIndexPrefix.size(), end - kIndexPrefix.size());
  return is_peer_name(peer) ? peer : std::string_view{};
}

void take_over_peer(consul::RegisterRequest& request) {
  const auto take_over = [&](std::string& peer) {
    if (peer.empty()) peer = request.peer_name;
    if (peer == request.peer_name) return;
    throw Refusal{
        "Cannot register services and checks for multiple peer names in one registration request"};
  };
  if (request.service) take_over(request.service->peer_name);
  if (request.check) take_over(request.check->peer_name);
  if (!request.checks) return;
  for (auto& check : *request.checks)
    take_over(check.peer_name);
}

} // namespace switchyard::catalog
