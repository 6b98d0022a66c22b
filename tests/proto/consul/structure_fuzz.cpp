// Properties: what is read as a structure is written and read again as the same; nothing that a
// peer sends takes more memory than its bytes allow.
#include <proto/consul/catalog.hpp>
#include <proto/consul/config_defaults.hpp>
#include <proto/consul/config_entry.hpp>
#include <proto/consul/coordinate.hpp>
#include <proto/consul/discovery_chain.hpp>
#include <proto/consul/exported_services.hpp>
#include <proto/consul/intention.hpp>
#include <proto/consul/internal.hpp>
#include <proto/consul/kvs.hpp>
#include <proto/consul/prepared_query.hpp>
#include <proto/consul/query.hpp>
#include <proto/consul/server.hpp>
#include <proto/consul/session.hpp>
#include <proto/consul/snapshot.hpp>
#include <proto/consul/txn.hpp>

#include <cstdlib>

namespace {

using namespace switchyard::consul;

template <Structured Type>
void check(std::span<const std::byte> body) {
  const auto object = decode<Type>(body);
  if (!object) return;
  std::vector<std::byte> written;
  encode(*object, written);
  const auto again = decode<Type>(written);
  if (!again) std::abort();
  std::vector<std::byte> rewritten;
  encode(*again, rewritten); // bytes: a NaN is not equal to itself
  if (written != rewritten) std::abort();
}

template <auto Decode>
void check_inside(std::span<const std::byte> body) {
  const auto object = Decode(body, {});
  if (!object) return;
  std::vector<std::byte> written;
  encode_config_entry(*object, written);
  const auto again = Decode(written, {});
  if (!again || *again != *object) std::abort();
}

/// A string with proxy-defaults in it; the same bytes as an answer.
void check_defaults(std::span<const std::byte> body) {
  if (auto entry = decode_proxy_defaults(body)) {
    normalize(*entry);
    static_cast<void>(refuse(*entry));
    std::vector<std::byte> written;
    encode_proxy_defaults(*entry, written);
    const auto again = decode_proxy_defaults(written);
    if (!again || *again != *entry) std::abort();
    const ServiceConfigRequest request{
        .name = {}, .datacenter = {}, .upstreams = {{"a"}}, .upstream_ids = {}};
    static_cast<void>(
        resolve_service_config(request, &*entry, [](std::string_view) { return nullptr; }));
  }
  static_cast<void>(decode_service_config_response(body));
}

/// What every service is told when a chain is followed.
template <class Entry>
auto always(const Entry* entry) {
  return [entry](std::string_view) { return entry; };
}

template <class Entry>
void check_entry(std::span<const std::byte> body) {
  check<Entry>(body);
  auto entry = decode<Entry>(body);
  if (!entry) return;
  normalize(*entry);
  if (!refuse(*entry).empty()) return;
  ChainEntries entries{
      always<ServiceRouter>(nullptr),
      always<ServiceSplitter>(nullptr),
      always<ServiceResolver>(nullptr),
      always<ServiceDefaults>(nullptr),
      "http"};
  if constexpr (std::is_same_v<Entry, ServiceRouter>) entries.router = always(&*entry);
  if constexpr (std::is_same_v<Entry, ServiceSplitter>) entries.splitter = always(&*entry);
  if constexpr (std::is_same_v<Entry, ServiceResolver>) entries.resolver = always(&*entry);
  static_cast<void>(follow_chain(entries, entry->name));
}

template <Structured... Types>
void check_one_of(std::uint8_t which, std::span<const std::byte> body) {
  constexpr void (*kChecks[])(std::span<const std::byte>) = {
      check<Types>...,
      check_inside<decode_config_entry_request>,
      check_inside<decode_config_entry_response>,
      check_inside<decode_indexed_config_entries>,
      check_inside<decode_generic_config_entries>,
      check_defaults,
      check<ExportedServices>,
      check_entry<IngressGateway>,
      check_entry<ServiceResolver>,
      check_entry<ServiceRouter>,
      check_entry<ServiceSplitter>,
      check_entry<TerminatingGateway>,
      check<DatacentersRequest>,
      check<IntentionRequest>,
      check<IntentionQueryRequest>};
  kChecks[which % std::size(kChecks)](body);
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  check_one_of<
      AutopilotSetConfigRequest,
      ChecksInStateRequest,
      ConfigEntryQuery,
      CoordinateUpdateRequest,
      DCSpecificRequest,
      DeregisterRequest,
      EventFireRequest,
      KVSRequest,
      KeyListRequest,
      KeyRequest,
      NodeSpecificRequest,
      PreparedQueryExecuteRemoteRequest,
      PreparedQueryExecuteRequest,
      PreparedQueryRequest,
      PreparedQuerySpecificRequest,
      RaftRemovePeerRequest,
      RegisterRequest,
      ServiceConfigRequest,
      ServiceDefaults,
      ServiceDumpRequest,
      ServiceSpecificRequest,
      SessionRequest,
      SessionSpecificRequest,
      SnapshotRequest,
      TxnReadRequest,
      TxnRequest>(data[0], std::as_bytes(std::span{data, size}.subspan(1)));
  return 0;
}
