#include <plugins/catalog/endpoints/health.hpp>
#include <plugins/catalog/grpc/names.hpp>
#include <plugins/catalog/state/checks.hpp>
#include <plugins/catalog/state/fold.hpp>
#include <plugins/catalog/state/nodes.hpp>

#include <arpa/inet.h>
#include <boost/algorithm/hex.hpp>
#include <boost/algorithm/string/join.hpp>
#include <boost/algorithm/string/predicate.hpp>
#include <boost/algorithm/string/split.hpp>

#include <algorithm>
#include <chrono>
#include <optional>
#include <random>
#include <set>
#include <span>
#include <variant>

namespace switchyard::catalog {
namespace {

constexpr std::string_view kLookups[] = {"service", "connect", "ingress", "node", "addr"};

using Address = std::variant<dns::Ipv4, dns::Ipv6>;

/// None when it is the name of a host.
std::optional<Address> parse_address(const std::string& text) {
  dns::Ipv4 four;
  if (::inet_pton(AF_INET, text.c_str(), four.data()) == 1) return four;
  dns::Ipv6 six;
  if (::inet_pton(AF_INET6, text.c_str(), six.data()) == 1) return six;
  return std::nullopt;
}

bool wanted(dns::Type type, const Address& address) {
  const auto own = std::holds_alternative<dns::Ipv4>(address) ? dns::Type::A : dns::Type::Aaaa;
  return type == own || type == dns::Type::Any;
}

dns::Record record_of(const dns::Name& name, const Address& address) {
  return std::visit([&](const auto& bytes) { return dns::Record{name, 0, bytes}; }, address);
}

/// The name that stands for an address.
std::string label_of(const Address& address) {
  std::string label;
  std::visit(
      [&](const auto& bytes) {
        boost::algorithm::hex_lower(bytes.begin(), bytes.end(), std::back_inserter(label));
      },
      address);
  return label;
}

/// A node may be called what no name can be. Source: RFC 1035 §2.3.4.
bool is_name(const dns::Name& name) {
  std::size_t size = 1;
  for (const auto& label : name) {
    if (label.empty() || label.size() > 63) return false;
    size += 1 + label.size();
  }
  return size <= 255;
}

std::optional<Address> address_of(const std::string& label) {
  std::string bytes;
  try {
    boost::algorithm::unhex(label, std::back_inserter(bytes));
  } catch (const boost::algorithm::hex_decode_error&) {
    return std::nullopt;
  }
  const auto as = [&]<class Ip>(Ip ip) -> Address {
    std::ranges::copy(bytes, ip.begin());
    return ip;
  };
  if (bytes.size() == std::tuple_size_v<dns::Ipv4>) return as(dns::Ipv4{});
  if (bytes.size() == std::tuple_size_v<dns::Ipv6>) return as(dns::Ipv6{});
  return std::nullopt;
}

bool same_label(const std::string& left, const std::string& right) {
  return fold(left) == fold(right);
}

dns::Name labels_of(const std::string& text) {
  dns::Name labels;
  return boost::algorithm::split(labels, text, [](char c) { return c == '.'; });
}

/// What stands before the domain, taken apart: [what…].kind[.datacenter], or
/// _what._tag[.datacenter]
struct Asked {
  std::string_view kind; ///< empty: not that form
  dns::Name what;
  std::string datacenter;
};

Asked take_apart(std::span<const std::string> name) {
  Asked asked;
  for (auto at = name.size(); at-- > 0;) {
    const auto* const kind = std::ranges::find(kLookups, fold(name[at]));
    if (kind == std::end(kLookups)) continue;
    const auto behind = name.size() - 1 - at;
    if (behind > 1 || at == 0) return asked;
    asked.kind = *kind;
    asked.what.assign(name.begin(), name.begin() + static_cast<std::ptrdiff_t>(at));
    if (behind == 1) asked.datacenter = name[at + 1];
    return asked;
  }
  const auto labels = name.size();
  if (labels < 2 || labels > 3 || !name[0].starts_with('_') || !name[1].starts_with('_'))
    return asked;
  asked.kind = "service";
  asked.what.assign(name.begin(), name.begin() + 2);
  if (labels == 3) asked.datacenter = name[2];
  return asked;
}

/// "tag.name", or "_name._tag" as RFC 2782 has it, where "_tcp" is no tag.
consul::ServiceSpecificRequest request_of(const Asked& asked) {
  consul::ServiceSpecificRequest request;
  request.connect = asked.kind == "connect";
  request.ingress = asked.kind == "ingress";
  const auto& what = asked.what;
  request.service_name = what.back();
  dns::Name tags{what.begin(), what.end() - 1};
  if (what.size() == 2 && what[0].starts_with('_') && what[1].starts_with('_')) {
    request.service_name = what[0].substr(1);
    tags = {what[1].substr(1)};
    if (fold(tags[0]) == "tcp") tags.clear();
  }
  request.service_tag = boost::algorithm::join(tags, ".");
  request.tag_filter = !request.ingress && !request.service_tag.empty();
  return request;
}

bool has_check(const consul::CheckServiceNode& instance, std::string_view status) {
  return instance.checks && std::ranges::any_of(*instance.checks, [&](const auto& check) {
           return check.status == status;
         });
}

/// Answers one query.
class Answer {
public:
  Answer(const Reader& state, const Config& config, const dns::Query& query)
      : state_{state},
        datacenter_{config.datacenter},
        domain_{labels_of(config.domain)},
        query_{query} {}

  dns::Reply give() {
    const auto& name = query_.name;
    if (query_.opcode != 0) {
      reply_.code = dns::Code::NotImplemented;
    } else if (
        !boost::algorithm::ends_with(name, domain_, same_label) || query_.klass != dns::kInternet) {
      reply_.code = dns::Code::Refused;
      reply_.authoritative = false;
    } else {
      const auto below = std::span{name}.first(name.size() - domain_.size());
      const bool zone = below.empty(); // has a SOA, and no other records
      if (!zone && !find(take_apart(below))) reply_.code = dns::Code::NoSuchName;
      if (reply_.answers.empty()) add_authority();
      if (zone && query_.type == dns::Type::Soa) reply_.answers.swap(reply_.authorities);
    }
    return std::move(reply_);
  }

private:
  /// False when there is no such name.
  bool find(const Asked& asked) {
    if (asked.kind.empty()) return false;
    if (!asked.datacenter.empty() && !same_label(asked.datacenter, datacenter_)) return false;
    if (asked.kind == "node") return find_node(boost::algorithm::join(asked.what, "."));
    if (asked.kind == "addr") {
      const auto address = address_of(asked.what.back());
      if (address && asked.what.size() == 1) add(*address);
      return address && asked.what.size() == 1;
    }
    return find_service(request_of(asked));
  }

  bool find_node(const std::string& name) {
    const auto node = nodes::get(state_, name);
    if (!node) return false;
    if (const auto address = parse_address(node->address)) add(*address);
    return true;
  }

  bool find_service(const consul::ServiceSpecificRequest& request) {
    if (request.service_name.empty()) return false;
    Interest interest;
    consul::IndexedCheckServiceNodes health;
    service_nodes(state_, request, interest, health);
    auto instances = std::move(health.nodes).value_or(std::vector<consul::CheckServiceNode>{});
    std::erase_if(instances, [](const auto& at) { return has_check(at, checks::kCritical); });
    thread_local std::minstd_rand generator{std::random_device{}()};
    std::ranges::shuffle(instances, generator);
    for (const auto& instance : instances)
      add(instance);
    return !instances.empty();
  }

  void add(const consul::CheckServiceNode& instance) {
    const auto& service = *instance.service;
    const auto address =
        parse_address(service.address.empty() ? instance.node->address : service.address);
    if (!address) return; // the name of a host has no record here
    if (query_.type != dns::Type::Srv) return add(*address);
    const auto weights = service.weights.value_or(consul::Weights{.passing = 1, .warning = 1});
    const auto weight = has_check(instance, "warning") ? weights.warning : weights.passing;
    auto target = labels_of(instance.node->node);
    target.push_back("node");
    if (!service.address.empty() && service.address != instance.node->address)
      target = {label_of(*address), "addr"};
    target.push_back(datacenter_);
    target = in_domain(std::move(target));
    if (!is_name(target)) return;
    if (!told_.emplace(target, service.port).second) return;
    reply_.answers.push_back(
        {query_.name,
         0,
         dns::Srv{
             1,
             static_cast<std::uint16_t>(weight),
             static_cast<std::uint16_t>(service.port),
             target}});
    reply_.additional.push_back(record_of(target, *address));
  }

  /// Once, if it is of the type that is asked for.
  void add(const Address& address) {
    if (wanted(query_.type, address) && added_.insert(address).second)
      reply_.answers.push_back(record_of(query_.name, address));
  }

  /// Of an answer without records. Source of the numbers: Consul 1.8.7.
  void add_authority() {
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(now).count();
    const dns::Soa soa{
        .server = in_domain({"ns"}),
        .mailbox = in_domain({"hostmaster"}),
        .serial = static_cast<std::uint32_t>(seconds),
        .refresh = 3600,
        .retry = 600,
        .expire = 86'400,
        .minimum = 0};
    if (is_name(soa.mailbox)) reply_.authorities.push_back({domain_, 0, soa});
  }

  [[nodiscard]] dns::Name in_domain(dns::Name name) const {
    name.insert(name.end(), domain_.begin(), domain_.end());
    return name;
  }

  const Reader& state_;
  const std::string& datacenter_;
  const dns::Name domain_;
  const dns::Query& query_;
  dns::Reply reply_;
  std::set<Address> added_;
  std::set<std::pair<dns::Name, std::int64_t>> told_; ///< targets and ports of SRV records
};

} // namespace

dns::Reply look_up_name(const Reader& state, const Config& config, const dns::Query& query) {
  return Answer{state, config, query}.give();
}

} // namespace switchyard::catalog
