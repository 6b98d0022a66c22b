#include "report.hpp"
#include "server_answer.hpp"

#include <boost/json/object.hpp>
#include <boost/json/parse.hpp>

namespace switchyard::host {

ExitCode
plugin_command(const Target& target, const std::string& command, const std::string& arguments) {
  const auto misused = [&](const std::string& why) {
    return report(target.output, kUsage, why + "; see --help");
  };
  const auto dot = command.find('.');
  if (dot == std::string::npos || dot == 0 || dot + 1 == command.size())
    return misused("a plugin's command is two words with a dot, not \"" + command + '"');
  // Their own words ask before they do what cannot be undone.
  const auto word = command.substr(0, dot);
  if (word == "plugin" || word == "cluster" || word == "peering")
    return misused(command + " is for \"switchyard " + word + '"');

  boost::system::error_code malformed;
  auto parsed = boost::json::parse(arguments, malformed);
  auto* const request = parsed.if_object();
  if (request == nullptr || !request->emplace("command", command).second)
    return misused("the arguments of a command are an object of JSON without \"command\"");

  return with_answer(target, *request, [](const boost::json::object& answer) {
    print(answer);
    return kDone;
  });
}

} // namespace switchyard::host
