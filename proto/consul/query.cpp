#include <proto/consul/group_keys.hpp>
#include <proto/consul/query.hpp>

namespace switchyard::consul {

Structure QuerySource::structure() {
  using S = QuerySource;
  static constexpr auto kFields = fields(std::array{
      field<S, &S::datacenter>("Datacenter"),
      field<S, &S::segment>("Segment"),
      field<S, &S::node>("Node"),
      field<S, &S::ip>("Ip")});
  return kFields;
}

std::vector<std::byte> without_wait(std::span<const std::byte> body) {
  msgpack::Reader reader{body};
  std::vector<std::byte> changed;
  std::size_t copied = 0;
  for (auto pairs = reader.map(); pairs > 0; --pairs) {
    const bool wait = reader.key() == "MinQueryIndex";
    const auto before = body.first(reader.size()).subspan(copied);
    static_cast<void>(reader.skip());
    if (reader.progress() != msgpack::Progress::Good) return {};
    if (!wait) continue;
    changed.insert(changed.end(), before.begin(), before.end());
    changed.push_back(std::byte{0});
    copied = reader.size();
  }
  const auto rest = body.subspan(copied);
  if (copied != 0) changed.insert(changed.end(), rest.begin(), rest.end());
  return changed;
}

Structure DCSpecificRequest::structure() {
  using S = DCSpecificRequest;
  static constexpr auto kFields = fields(
      std::array{
          field<S, &S::datacenter>("Datacenter"),
          field<S, &S::node_meta_filters>("NodeMetaFilters"),
          field<S, &S::source>("Source"),
          peer_name_field<S>()},
      kQueryOptions<S>);
  return kFields;
}

Structure NodeSpecificRequest::structure() {
  using S = NodeSpecificRequest;
  static constexpr auto kFields = fields(
      std::array{
          field<S, &S::datacenter>("Datacenter"), field<S, &S::node>("Node"), peer_name_field<S>()},
      kQueryOptions<S>);
  return kFields;
}

Structure ServiceSpecificRequest::structure() {
  using S = ServiceSpecificRequest;
  static constexpr auto kFields = fields(
      std::array{
          field<S, &S::datacenter>("Datacenter"),
          field<S, &S::node_meta_filters>("NodeMetaFilters"),
          field<S, &S::service_name>("ServiceName"),
          field<S, &S::service_tag>("ServiceTag"),
          field<S, &S::service_tags>("ServiceTags"),
          field<S, &S::service_address>("ServiceAddress"),
          field<S, &S::tag_filter>("TagFilter"),
          field<S, &S::source>("Source"),
          field<S, &S::connect>("Connect"),
          field<S, &S::ingress>("Ingress"),
          peer_name_field<S>()},
      kQueryOptions<S>);
  return kFields;
}

Structure ServiceDumpRequest::structure() {
  using S = ServiceDumpRequest;
  static constexpr auto kFields = fields(
      std::array{
          field<S, &S::datacenter>("Datacenter"),
          field<S, &S::service_kind>("ServiceKind"),
          field<S, &S::use_service_kind>("UseServiceKind"),
          field<S, &S::source>("Source"),
          peer_name_field<S>()},
      kQueryOptions<S>);
  return kFields;
}

Structure ChecksInStateRequest::structure() {
  using S = ChecksInStateRequest;
  static constexpr auto kFields = fields(
      std::array{
          field<S, &S::datacenter>("Datacenter"),
          field<S, &S::node_meta_filters>("NodeMetaFilters"),
          field<S, &S::state>("State"),
          field<S, &S::source>("Source"),
          peer_name_field<S>()},
      kQueryOptions<S>);
  return kFields;
}

Structure DatacentersRequest::structure() {
  using S = DatacentersRequest;
  static constexpr auto kFields = fields(kQueryOptions<S>);
  return kFields;
}

} // namespace switchyard::consul
