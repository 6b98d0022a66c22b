#include <proto/consul/group_keys.hpp>
#include <proto/consul/intention.hpp>

namespace switchyard::consul {

Structure Intention::structure() {
  using S = Intention;
  static constexpr auto kFields = fields(
      std::array{
          field<S, &S::id>("ID"),
          field<S, &S::description>("Description"),
          field<S, &S::source_ns>("SourceNS"),
          field<S, &S::source_name>("SourceName"),
          field<S, &S::destination_ns>("DestinationNS"),
          field<S, &S::destination_name>("DestinationName"),
          field<S, &S::source_type>("SourceType"),
          field<S, &S::action>("Action"),
          field<S, &S::default_addr>("DefaultAddr"),
          field<S, &S::default_port>("DefaultPort"),
          field<S, &S::meta>("Meta"),
          field<S, &S::precedence>("Precedence"),
          field<S, &S::created_at>("CreatedAt"),
          field<S, &S::updated_at>("UpdatedAt"),
          field<S, &S::hash>("Hash")},
      kRaftIndex<S>);
  return kFields;
}

Structure IntentionRequest::structure() {
  using S = IntentionRequest;
  static constexpr auto kFields = fields(
      std::array{
          field<S, &S::datacenter>("Datacenter"),
          field<S, &S::op>("Op"),
          field<S, &S::intention>("Intention")},
      kWriteRequest<S>);
  return kFields;
}

Structure IntentionMatchEntry::structure() {
  using S = IntentionMatchEntry;
  static constexpr auto kFields =
      fields(std::array{field<S, &S::ns>("Namespace"), field<S, &S::name>("Name")});
  return kFields;
}

Structure IntentionQueryMatch::structure() {
  using S = IntentionQueryMatch;
  static constexpr auto kFields =
      fields(std::array{field<S, &S::type>("Type"), field<S, &S::entries>("Entries")});
  return kFields;
}

Structure IntentionQueryCheck::structure() {
  using S = IntentionQueryCheck;
  static constexpr auto kFields = fields(std::array{
      field<S, &S::source_ns>("SourceNS"),
      field<S, &S::source_name>("SourceName"),
      field<S, &S::destination_ns>("DestinationNS"),
      field<S, &S::destination_name>("DestinationName"),
      field<S, &S::source_type>("SourceType")});
  return kFields;
}

Structure IntentionQueryRequest::structure() {
  using S = IntentionQueryRequest;
  static constexpr auto kFields = fields(
      std::array{
          field<S, &S::datacenter>("Datacenter"),
          field<S, &S::intention_id>("IntentionID"),
          field<S, &S::match>("Match"),
          field<S, &S::check>("Check")},
      kQueryOptions<S>);
  return kFields;
}

Structure IndexedIntentions::structure() {
  using S = IndexedIntentions;
  static constexpr auto kFields =
      fields(std::array{field<S, &S::intentions>("Intentions")}, kQueryMeta<S>);
  return kFields;
}

Structure IndexedIntentionMatches::structure() {
  using S = IndexedIntentionMatches;
  static constexpr auto kFields =
      fields(std::array{field<S, &S::matches>("Matches")}, kQueryMeta<S>);
  return kFields;
}

Structure IntentionQueryCheckResponse::structure() {
  using S = IntentionQueryCheckResponse;
  static constexpr auto kFields = fields(std::array{field<S, &S::allowed>("Allowed")});
  return kFields;
}

} // namespace switchyard::consul
