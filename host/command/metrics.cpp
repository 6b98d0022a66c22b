#include "report.hpp"
#include "server_answer.hpp"

#include <host/json/member.hpp>

#include <boost/json/object.hpp>

namespace switchyard::host {

ExitCode metrics(const Target& target) {
  return with_answer(target, {{"command", "metrics"}}, [&](const boost::json::object& answer) {
    if (target.output == Output::Json) {
      print(answer);
    } else {
      print(text(answer, "text"));
    }
    return kDone;
  });
}

} // namespace switchyard::host
