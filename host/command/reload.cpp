#include "report.hpp"
#include "server_answer.hpp"
#include "status_text.hpp"

#include <boost/json/object.hpp>

#include <cstdio>
#include <filesystem>
#include <system_error>

namespace switchyard::host {

ExitCode reload(const Target& target, const ReloadOrder& order) {
  const auto as_json = target.output == Output::Json;
  const auto told = [as_json](const boost::json::object& line) {
    if (as_json) print(line);
    std::fflush(stdout); // the next step takes its time
  };
  const auto show = [as_json](const boost::json::object& answer) {
    if (as_json) {
      print(answer);
    } else {
      print(reload_text(answer));
    }
    return kDone;
  };
  boost::json::object request{
      {"command", "reload"},
      {"dry_run", order.dry_run},
      {"keep", order.keep},
      {"discard", order.discard},
      {"or_later", order.or_later}};
  std::error_code unknown;
  if (target.socket.empty())
    request["file"] = std::filesystem::absolute(target.config, unknown).native();
  return with_lines(target, request, told, show);
}

} // namespace switchyard::host
