#include <proto/consul/config_entry.hpp>
#include <proto/consul/intention_rules.hpp>
#include <proto/consul/several.hpp>

#include <tuple>

namespace switchyard::consul {
namespace {

/// 0 for everybody, 1 for a namespace, 2 for one service.
std::int64_t exactness(std::string_view ns, std::string_view name) {
  if (ns == "*") return 0;
  return name == "*" ? 1 : 2;
}

void check_wildcards(
    const std::string& side,
    std::string_view ns,
    std::string_view name,
    std::vector<std::string>& errors) {
  constexpr const char* kPartial = ": wildcard character '*' cannot be used with partial values";
  const auto partial = [](std::string_view text) {
    return text != "*" && text.find('*') != text.npos;
  };
  if (partial(ns)) errors.push_back(side + "NS" + kPartial);
  if (partial(name)) errors.push_back(side + "Name" + kPartial);
  if (ns == "*" && name != "*")
    errors.push_back(side + "Name: exact value cannot follow wildcard namespace");
}

} // namespace

void normalize(Intention& intention) {
  if (intention.source_type.empty()) intention.source_type = "consul";
  if (intention.source_ns.empty()) intention.source_ns = "default";
  if (intention.destination_ns.empty()) intention.destination_ns = "default";
  intention.precedence = 3 * exactness(intention.destination_ns, intention.destination_name) +
                         exactness(intention.source_ns, intention.source_name) + 1;
}

std::string refuse(const Intention& intention) {
  std::vector<std::string> errors;
  if (intention.source_name.empty()) errors.emplace_back("SourceName must be set");
  if (intention.destination_name.empty()) errors.emplace_back("DestinationName must be set");
  check_wildcards("Source", intention.source_ns, intention.source_name, errors);
  check_wildcards("Destination", intention.destination_ns, intention.destination_name, errors);
  if (intention.description.size() > 512)
    errors.emplace_back("Description exceeds maximum length 512");
  check_meta(intention.meta, errors);
  if (intention.action != "allow" && intention.action != "deny")
    errors.emplace_back("Action must be set to 'allow' or 'deny'");
  if (intention.source_type != "consul") errors.emplace_back("SourceType must be set to 'consul'");
  return several(errors);
}

bool precedes(const Intention& one, const Intention& other) {
  if (one.precedence != other.precedence) return one.precedence > other.precedence;
  const auto names = [](const Intention& of) {
    return std::tie(of.source_ns, of.source_name, of.destination_ns, of.destination_name);
  };
  return names(one) < names(other);
}

std::string to_string(const Intention& intention) {
  return std::string{intention.action == "allow" ? "ALLOW " : "DENY "} + intention.source_ns + '/' +
         intention.source_name + " => " + intention.destination_ns + '/' +
         intention.destination_name + " (ID: " + intention.id +
         ", Precedence: " + std::to_string(intention.precedence) + ')';
}

} // namespace switchyard::consul
