#include <host/check/heap_gauge.hpp>
#include <host/check/served.hpp>
#include <host/check/trial_certificate.hpp>
#include <host/serve/run.hpp>

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>
#include <sys/prctl.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <iterator>
#include <string>
#include <unistd.h>

namespace switchyard::host {

namespace json = boost::json;
using namespace std::chrono_literals;

namespace {

ListenerConfig listener(const std::string& name, const std::string& protocol) {
  ListenerConfig made;
  made.name = name;
  made.address = "127.0.0.1:0";
  made.protocol = protocol;
  return made;
}

PluginConfig plugin(const std::string& name, std::string_view library, std::string_view config) {
  PluginConfig made;
  made.name = name;
  made.library = library;
  made.config = config;
  return made;
}

} // namespace

int serve_on_trial() {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  const std::string text{std::istreambuf_iterator<char>{std::cin}, {}};
  const auto request = json::parse(text, {}, {.allow_invalid_utf8 = true}); // paths are bytes
  if (request.at("parent") != ::getppid()) return EXIT_FAILURE; // it had died before prctl()

  Config config;
  config.file = kTrialFile;
  config.host.data_dir = request.at("directory").as_string();
  const auto directory = std::filesystem::path{config.host.data_dir}.parent_path();
  offer_heap_gauges(directory);
  if (request.at("tls").as_bool()) config.tls = trial_certificate(directory);
  config.host.loops = 2;
  config.limits.connections_per_client = 0;
  config.limits.drain_timeout =
      std::chrono::milliseconds{request.at("drain_ms").to_number<std::int64_t>()};
  config.swap.window = 0ms;
  if (request.at("hands_back").as_bool()) config.swap.pause = 0ms;
  // One that is demultiplexed, for plugins without a protocol; then one a protocol.
  config.listeners.push_back(listener("server", ""));
  for (const auto& protocol : request.at("protocols").as_array()) {
    const std::string name{protocol.as_string()};
    auto& own = config.listeners.emplace_back(listener(name, name));
    own.tls = config.tls.has_value();
    own.verify_incoming = request.at("verify_incoming").as_bool();
  }
  std::size_t number = 0;
  for (const auto& other : request.at("with").as_array())
    config.plugins.push_back(plugin(
        name_of_other(++number), other.at("file").as_string(), other.at("config").as_string()));
  config.plugins.push_back(plugin(
      std::string{kUnderTrial}, request.at("file").as_string(), request.at("config").as_string()));
  if (request.at("isolated").as_bool()) config.plugins.back().isolation = Isolation::Process;
  const auto complain = [](const std::vector<std::string>& sentences) {
    for (const auto& sentence : sentences)
      std::fprintf(stderr, "\nrefused: %s\n", sentence.c_str()); // the plugin may have begun a line
  };
  return run(config, complain, kTrialHealthInterval);
}

} // namespace switchyard::host
