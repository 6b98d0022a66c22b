#include <proto/consul/query_template.hpp>

#include <boost/json/src.hpp>
#include <gtest/gtest.h>
#include <tests/directories.hpp>

#include <fstream>

namespace switchyard::consul {
namespace {

namespace json = boost::json;

std::string text(const json::object& object, std::string_view name) {
  const auto* value = object.if_contains(name);
  return value == nullptr ? "" : json::value_to<std::string>(*value);
}

List<std::string> list(const json::object& object, std::string_view name) {
  const auto* value = object.if_contains(name);
  if (value == nullptr || value->is_null()) return std::nullopt;
  return json::value_to<std::vector<std::string>>(*value);
}

Map<std::string> map(const json::object& object, std::string_view name) {
  const auto* value = object.if_contains(name);
  if (value == nullptr || value->is_null()) return std::nullopt;
  std::map<std::string, std::string, std::less<>> all;
  for (const auto& [key, each] : value->get_object())
    all.emplace(key, json::value_to<std::string>(each));
  return all;
}

ServiceQuery service(const json::object& object) {
  ServiceQuery query;
  query.service = text(object, "Service");
  query.near = text(object, "Near");
  query.tags = list(object, "Tags");
  query.ignore_check_ids = list(object, "IgnoreCheckIDs");
  query.node_meta = map(object, "NodeMeta");
  query.service_meta = map(object, "ServiceMeta");
  if (const auto* failover = object.if_contains("Failover")) {
    query.failover.datacenters = list(failover->get_object(), "Datacenters");
    if (const auto* nearest = failover->get_object().if_contains("NearestN")) {
      query.failover.nearest_n = nearest->to_number<std::int64_t>();
    }
  }
  return query;
}

/// Why ours differ: only where a Consul panics, or where HIL's sentence is not worth having.
bool differs(const std::string& text) {
  return text == "${name[0]}" || text == "${name.full[0]}";
}

TEST(ConsulQueryTemplate, IsWhatConsulMakesOfIt) {
  std::ifstream file{tests::source("tests/vectors/prepared-query-template/templates.jsonl")};
  int seen = 0;
  int panics = 0;
  for (std::string line; std::getline(file, line); ++seen) {
    const auto value = json::parse(line);
    const auto& asked = value.at("query").get_object();
    const auto& options = asked.at("Template").get_object();
    PreparedQuery query;
    query.name = text(asked, "Name");
    query.template_options.type = text(options, "Type");
    query.template_options.regexp = text(options, "Regexp");
    if (const auto* remove = options.if_contains("RemoveEmptyTags")) {
      query.template_options.remove_empty_tags = remove->as_bool();
    }
    query.service = service(asked.at("Service").get_object());
    EXPECT_TRUE(is_template(query));
    const auto compiled = QueryTemplate::compile(query);
    if (const auto* error = value.get_object().if_contains("error")) {
      ASSERT_FALSE(compiled) << line;
      if (differs(query.service.service)) continue;
      EXPECT_EQ(
          "failed compiling template: " + compiled.error().sentence,
          json::value_to<std::string>(*error))
          << line;
    } else if (value.get_object().contains("crash")) {
      EXPECT_FALSE(compiled) << line;
      ++panics;
    } else {
      ASSERT_TRUE(compiled) << line << compiled.error().sentence;
      for (const auto& each : value.at("explained").get_array()) {
        const auto& explained = each.get_object();
        const auto rendered = compiled->render(text(explained, "name"), "");
        ASSERT_TRUE(rendered) << line;
        EXPECT_EQ(rendered->service, service(explained.at("service").get_object())) << line;
        EXPECT_EQ(rendered->name, query.name);
      }
    }
  }
  EXPECT_GT(seen, 150);
  EXPECT_LT(panics, 10);
}

TEST(ConsulQueryTemplate, KnowsTheSegmentOfTheAgent) {
  PreparedQuery query;
  query.template_options.type = "name_prefix_match";
  query.service.service = "${agent.segment}-${name.full}";
  const auto compiled = QueryTemplate::compile(query);
  ASSERT_TRUE(compiled);
  EXPECT_EQ(compiled->render("web", "alpha")->service.service, "alpha-web");
}

TEST(ConsulQueryTemplate, MakesNothingHugeOfLittle) {
  const auto problem = [](auto change) {
    PreparedQuery query;
    query.name = std::string(4096, 'n');
    query.template_options.type = "name_prefix_match";
    change(query);
    const auto compiled = QueryTemplate::compile(query);
    return compiled ? std::string{} : compiled.error().sentence;
  };
  const auto times = [](int count, const std::string& text) {
    std::string all;
    while (count-- > 0)
      all += text;
    return all;
  };
  const auto name = "${name.full}";
  EXPECT_EQ(problem([&](auto& query) { query.service.service = times(256, name); }), "");
  EXPECT_TRUE(problem([&](auto& query) {
                query.service.service = times(257, name);
              }).ends_with("the text is too long"));
  EXPECT_EQ(
      problem([&](auto& query) { query.service.tags.emplace(257, name); }),
      "the texts of Service are too long");
  EXPECT_EQ(
      problem([&](auto& query) { query.template_options.regexp = times(101, "(n?)"); }),
      "Bad Regexp: more than 100 groups");
  EXPECT_NE(problem([](auto& query) { query.name += 'n'; }), "");
}

TEST(ConsulQueryTemplate, IsCostlyByItsExpressionTimesItsName) {
  PreparedQuery query;
  query.template_options.type = "name_prefix_match";
  query.template_options.regexp = R"(^geo-([\pL\d]{1,8})$)";
  query.name = "geo-";
  EXPECT_FALSE(is_costly(query));
  query.name.resize(4000, 'n');
  EXPECT_TRUE(is_costly(query));
  query.template_options.regexp = "^geo-(.*)$";
  EXPECT_FALSE(is_costly(query));
  query.template_options.regexp.append(4096, 'n');
  query.name = "geo-";
  EXPECT_TRUE(is_costly(query));
}

TEST(ConsulQueryTemplate, IsCostlyByAllItsTextsTogether) {
  PreparedQuery query;
  query.service.service = "${1";
  for (int i = 0; i < 20'000; ++i)
    query.service.service += "+1";
  query.service.service += '}';
  query.service.tags = {{query.service.service}};
  EXPECT_FALSE(is_costly(query)) << "nothing is parsed of what is no template";
  query.template_options.type = "name_prefix_match";
  EXPECT_TRUE(is_costly(query));
  query.service.tags.reset();
  EXPECT_FALSE(is_costly(query));
  query.service.tags.emplace(100'000);
  EXPECT_TRUE(is_costly(query)) << "empty ones are compiled too";
}

TEST(ConsulQueryTemplate, ExpressionsHaveABoundedDepth) {
  for (const std::string open : {"(", "-", "\"${", "match("}) {
    std::string text = "${";
    for (int i = 0; i < 100'000; ++i)
      text += open;
    const auto parsed = Interpolation::parse(text);
    ASSERT_FALSE(parsed) << open;
    EXPECT_EQ(parsed.error().sentence, "parse error: syntax error");
  }
}

} // namespace
} // namespace switchyard::consul
