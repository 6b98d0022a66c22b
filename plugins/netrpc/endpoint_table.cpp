#include <switchyard/bytes.hpp>
#include <switchyard/registrar.hpp>

#include <plugins/netrpc/endpoint_table.hpp>
#include <proto/netrpc/service_method.hpp>

#include <algorithm>
#include <mutex>
#include <utility>

namespace switchyard::netrpc {
namespace {

bool serves(const sy_netrpc_endpoint& entry, Audience audience) noexcept {
  return ((entry.flags & SY_NETRPC_INSECURE) != 0) == (audience == Audience::Insecure);
}

bool valid(std::string_view name, const sy_netrpc_endpoint& entry) {
  return split(name).has_value() && entry.call != nullptr;
}

Failure invalid() {
  return {SY_INVALID, "an endpoint is named Service.Method and has a call function"};
}

Failure name_taken() {
  return {SY_EXISTS, "another endpoint has this name"};
}

} // namespace

void EndpointTable::add(
    std::string_view name, const sy_netrpc_endpoint& entry, sy_registration* registration) {
  if (!valid(name, entry)) throw invalid();
  const std::unique_lock lock{mutex_};
  const auto [place, added] =
      endpoints_.try_emplace(std::string{name}, Endpoint{entry, registration});
  if (!added) throw name_taken();
}

void EndpointTable::remove(sy_registration* registration) {
  const std::unique_lock lock{mutex_};
  std::erase_if(endpoints_, [registration](const auto& endpoint) {
    return endpoint.second.registration == registration;
  });
}

void EndpointTable::exchange(
    std::span<sy_registration* const> gone, std::span<const sy_binding> come) {
  const auto goes = [gone](const auto& endpoint) {
    return std::ranges::find(gone, endpoint.second.registration) != gone.end();
  };
  const std::unique_lock lock{mutex_};
  auto next = endpoints_;
  std::erase_if(next, goes);
  for (const auto& binding : come) {
    const auto& entry = *static_cast<const sy_netrpc_endpoint*>(binding.entry);
    if (!valid(view(binding.key), entry)) throw refusal_of(binding, invalid());
    const Endpoint endpoint{entry, binding.registration};
    if (!next.try_emplace(std::string{view(binding.key)}, endpoint).second)
      throw refusal_of(binding, name_taken());
  }
  endpoints_.swap(next);
}

EndpointTable::Missing
EndpointTable::find(std::string_view name, Audience audience, EndpointUse& use) const {
  const std::shared_lock lock{mutex_};
  const auto found = endpoints_.find(name);
  if (found == endpoints_.end() || !serves(found->second.entry, audience)) {
    return missing(name, audience);
  }
  Visit visit{journal_, found->second.registration};
  if (!visit) return missing(name, audience); // one that is going away is as good as gone
  use = EndpointUse{found->second.entry, std::move(visit)};
  return Missing::Nothing;
}

EndpointTable::Missing EndpointTable::missing(std::string_view name, Audience audience) const {
  const auto asked = split(name);
  if (!asked) return Missing::Dot;
  const auto known = std::ranges::any_of(endpoints_, [&](const auto& endpoint) {
    return serves(endpoint.second.entry, audience) &&
           split(endpoint.first)->service == asked->service;
  });
  return known ? Missing::Method : Missing::Service;
}

} // namespace switchyard::netrpc
