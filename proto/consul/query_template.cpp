#include <proto/consul/query_template.hpp>

#include <re2/re2.h>

#include <algorithm>

namespace switchyard::consul {
namespace {

// A template is tried by every server when it is applied, and again at each start: a few bytes of
// it must not stand for gigabytes. RE2 takes the square of its groups, and each may be the name.
constexpr int kGroupsMax = 100;
constexpr std::size_t kNameMax = 4096;

/// Calls `visit(path, text)` for each text of a query's Service in the order of Go's declaration,
/// maps by their keys, until one returns a problem.
template <class Service, class Visit>
std::optional<NoTemplate> walk(Service& service, Visit visit) {
  std::optional<NoTemplate> problem;
  const auto text = [&](const std::string& path, auto& value) {
    if (!problem) problem = visit(path, value);
  };
  const auto list = [&](const std::string& path, auto& values) {
    for (std::size_t i = 0; !problem && values && i < values->size(); ++i)
      text(path + '[' + std::to_string(i) + ']', (*values)[i]);
  };
  const auto map = [&](const std::string& path, auto& values) {
    if (!values) return;
    for (auto& [key, value] : *values)
      text(path + '[' + key + ']', value);
  };
  text(".Service", service.service);
  list(".Failover.Datacenters", service.failover.datacenters);
  list(".IgnoreCheckIDs", service.ignore_check_ids);
  text(".Near", service.near);
  list(".Tags", service.tags);
  map(".NodeMeta", service.node_meta);
  map(".ServiceMeta", service.service_meta);
  return problem;
}

/// Go's words for what RE2 found; they come from the same hands.
std::string go_words(const RE2& regexp) {
  const auto& argument = regexp.error_arg();
  std::string sentence;
  switch (regexp.error_code()) {
  case RE2::ErrorMissingParen: sentence = "missing closing )"; break;
  case RE2::ErrorUnexpectedParen: sentence = "unexpected )"; break;
  case RE2::ErrorMissingBracket: sentence = "missing closing ]"; break;
  case RE2::ErrorRepeatOp: sentence = "invalid nested repetition operator"; break;
  case RE2::ErrorRepeatArgument: sentence = "missing argument to repetition operator"; break;
  case RE2::ErrorRepeatSize: sentence = "invalid repeat count"; break;
  case RE2::ErrorBadCharClass:
  case RE2::ErrorBadCharRange: sentence = "invalid character class range"; break;
  case RE2::ErrorBadEscape: sentence = "invalid escape sequence"; break;
  case RE2::ErrorTrailingBackslash: sentence = "trailing backslash at end of expression"; break;
  case RE2::ErrorBadUTF8: sentence = "invalid UTF-8"; break;
  case RE2::ErrorBadNamedCapture: sentence = "invalid named capture"; break;
  default:
    sentence = regexp.error().starts_with("invalid perl operator")
                   ? "invalid or unsupported Perl syntax"
                   : regexp.error();
  }
  return "Bad Regexp: error parsing regexp: " + sentence + ": `" + argument + '`';
}

std::vector<std::string> matches_of(const RE2* regexp, std::string_view name) {
  if (regexp == nullptr) return {};
  std::vector<re2::StringPiece> groups(
      static_cast<std::size_t>(regexp->NumberOfCapturingGroups()) + 1);
  const re2::StringPiece text{name.data(), name.size()};
  if (!regexp->Match(
          text, 0, text.size(), RE2::UNANCHORED, groups.data(), static_cast<int>(groups.size()))) {
    return {};
  }
  std::vector<std::string> matches;
  for (const auto& group : groups)
    matches.emplace_back(group.data() == nullptr ? "" : std::string{group.data(), group.size()});
  return matches;
}

/// Two bytes of "1+1+1" are an expression of more than a hundred, and an empty text is one too.
bool has_much_text(const ServiceQuery& service) {
  constexpr std::size_t kTextsMax = 64U << 10;
  std::size_t size = 0;
  const auto count = [&](const std::string&, const std::string& text) {
    size += text.size() + 1;
    return size > kTextsMax ? std::optional{NoTemplate{}} : std::nullopt;
  };
  return walk(service, count).has_value();
}

bool takes_long(const RE2& regexp, std::string_view name) {
  constexpr std::size_t kStepsMax = 20'000'000; // less than a second
  return static_cast<std::size_t>(regexp.ProgramSize()) * name.size() > kStepsMax;
}

} // namespace

bool is_template(const PreparedQuery& query) noexcept {
  return !query.template_options.type.empty();
}

bool is_costly(const PreparedQuery& query) {
  constexpr std::size_t kRegexpMax = 4096; // RE2 takes 30 KiB for each \pL before it says no
  if (!is_template(query)) return false;
  if (query.template_options.regexp.size() > kRegexpMax || has_much_text(query.service))
    return true;
  const RE2 regexp{query.template_options.regexp, RE2::Quiet};
  return regexp.ok() && takes_long(regexp, query.name);
}

bool QueryTemplate::is_costly_for(std::string_view name) const {
  return regexp_ != nullptr && takes_long(*regexp_, name);
}

boost::system::result<QueryTemplate, NoTemplate>
QueryTemplate::compile(const PreparedQuery& query) {
  const auto& options = query.template_options;
  if (options.type != "name_prefix_match") {
    return NoTemplate{"Bad Template.Type '" + options.type + "'"};
  }
  QueryTemplate compiled{query};
  const auto parse = [&](const std::string& path, std::string& text) -> std::optional<NoTemplate> {
    auto parsed = Interpolation::parse(text);
    if (!parsed) {
      return NoTemplate{
          "Bad format '" + text + "' in Service" + path + ": " + parsed.error().sentence};
    }
    compiled.texts_.emplace(path, std::move(*parsed));
    return std::nullopt;
  };
  if (auto problem = walk(compiled.query_.service, parse)) return *problem;
  if (!options.regexp.empty()) {
    auto regexp = std::make_shared<const RE2>(options.regexp, RE2::Quiet);
    if (!regexp->ok()) return NoTemplate{go_words(*regexp)};
    if (regexp->NumberOfCapturingGroups() > kGroupsMax)
      return NoTemplate{"Bad Regexp: more than " + std::to_string(kGroupsMax) + " groups"};
    compiled.regexp_ = std::move(regexp);
  }
  const auto trial = compiled.render(query.name, "");
  if (!trial) return trial.error();
  return compiled;
}

boost::system::result<PreparedQuery, NoTemplate>
QueryTemplate::render(std::string_view name, std::string_view segment) const {
  if (name.size() > kNameMax || segment.size() > kNameMax)
    return NoTemplate{"the name or the segment is too long for a template"};
  auto suffix = name;
  if (suffix.starts_with(query_.name)) suffix.remove_prefix(query_.name.size());
  const Scope scope{
      .variables =
          {{"agent.segment", std::string{segment}},
           {"name.full", std::string{name}},
           {"name.prefix", query_.name},
           {"name.suffix", std::string{suffix}}},
      .matches = matches_of(regexp_.get(), name)};
  auto query = query_;
  std::size_t size = 0;
  const auto evaluate = [&](const std::string& path,
                            std::string& text) -> std::optional<NoTemplate> {
    auto value = texts_.find(path)->second.evaluate(scope);
    if (!value) {
      return NoTemplate{
          "Bad evaluation for '" + text + "' in Service" + path + ": " + value.error().sentence};
    }
    text = std::move(*value);
    size += text.size();
    if (size > Interpolation::kTextMax) return NoTemplate{"the texts of Service are too long"};
    return std::nullopt;
  };
  if (auto problem = walk(query.service, evaluate)) return *problem;
  if (query.template_options.remove_empty_tags) {
    auto& tags = query.service.tags;
    if (!tags) tags.emplace();
    std::erase(*tags, "");
  }
  return query;
}

} // namespace switchyard::consul
