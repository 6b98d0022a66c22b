#include <host/control/request.hpp>

#include <boost/json/parse.hpp>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <string_view>

namespace switchyard::host {
namespace {

/// As the control socket reads it; a ~ stands for a byte that is no UTF-8.
boost::json::object request_of(std::string text) {
  std::ranges::replace(text, '~', '\xff');
  return boost::json::parse(text, {}, {.allow_invalid_utf8 = true}).as_object();
}

TEST(ControlRequest, IsRefusedForItsForm) {
  const struct {
    std::string request;
    std::string_view mistake;
  } rows[] = {
      {R"({})", ""},
      {R"({"command": "status", "of_a_later_version": [1]})", ""},
      {R"({"command": "reload", "dry_run": true, "keep": true, "discard": false})", ""},
      {R"({"command": "plugin.swap", "name": "x", "dry_run": true})", ""},
      {R"({"command": "plugin.canary", "name": "x", "dry_run": true})", ""},
      {R"({"command": "plugin.rollback", "name": "x", "dry_run": false})", ""},
      {R"({"command": "plugin.rollback", "dry_run": true})",
       R"(plugin.rollback takes no "dry_run")"},
      {R"({"command": "cluster.remove", "dry_run": true})", R"(cluster.remove takes no "dry_run")"},
      // A change takes no key that it would pass over.
      {R"({"command": "plugin.swap", "dryrun": true})", R"(plugin.swap takes no "dryrun")"},
      {R"({"command": "plugin.swap", "share": 10})", R"(plugin.swap takes no "share")"},
      {R"({"command": "plugin.canary", "share": 10, "time_ms": 1, "served_file": "x"})", ""},
      {R"({"command": "reload", "served_file": "x"})", R"(reload takes no "served_file")"},
      {R"({"command": "cluster.bootstrap", "server": []})",
       R"(cluster.bootstrap takes no "server")"},
      {R"({"command": "cluster.add", "id": "s4", "address": "x", "voter": false})", ""},
      {R"({"command": "plugin.why", "name": "x", "of_a_later_version": true})", ""},
      {R"({"command": "reload", "keep": true, "discard": true})", R"("keep" excludes "discard")"},
      {R"({"command": "plugin.swap", "dry_run": "true"})", R"("dry_run" takes true or false)"},
      {R"({"command": "reload", "or_later": 1})", R"("or_later" takes true or false)"},
      {R"({"command": "cluster.add", "voter": null})", R"("voter" takes true or false)"},
      {R"({"command": "plugin.why", "name": 7})", R"("name" takes a string without NUL)"},
      {R"({"command": "plugin.swap", "library": "a\u0000b"})",
       R"("library" takes a string without NUL)"},
      // What is for a plugin is the plugin's to judge, but for its encoding.
      {R"({"command": "peering.list", "dry_run": "true", "name": 7})", ""},
      {R"({"command": "peering.export", "services": ["~"]})", R"("services" takes UTF-8)"},
      {R"({"command": "peering.list", "library": "~"})", R"("library" takes UTF-8)"},
      // Paths that the host follows are bytes.
      {R"({"command": "plugin.swap", "library": "~", "served_file": "~"})", ""},
      {R"({"command": "reload", "file": "~"})", ""},
      {R"({"command": "reload", "served_file": "~"})", R"("served_file" takes UTF-8)"},
      {R"({"command": "plugin.swap", "file": "~"})", R"("file" takes UTF-8)"},
      {R"({"command": "plugin.why", "name": "~"})", R"("name" takes UTF-8)"},
  };

  for (const auto& [request, mistake] : rows)
    EXPECT_EQ(mistake_in(request_of(request)).value_or(""), mistake) << request;
}

TEST(ControlRequest, HasAFlagOnlyWhereItSaysTrue) {
  const auto request = request_of(R"({"a": true, "b": false, "c": "true", "d": 1})");
  EXPECT_TRUE(flag(request, "a"));
  for (const auto* key : {"b", "c", "d", "e"})
    EXPECT_FALSE(flag(request, key)) << key;
}

} // namespace
} // namespace switchyard::host
