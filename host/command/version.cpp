#include "report.hpp"

#include <switchyard/version.h>

#include <boost/json/object.hpp>

namespace switchyard::host {
namespace {

std::string abi() {
  return std::to_string(SY_ABI_MAJOR) + "." + std::to_string(SY_ABI_MINOR);
}

} // namespace

std::string version_text(const std::string& program) {
  return program + " " SWITCHYARD_VERSION " (plugin ABI " + abi() + ')';
}

ExitCode version(Output output) {
  if (output == Output::Json) {
    print(boost::json::object{{"version", SWITCHYARD_VERSION}, {"abi", abi()}});
  } else {
    print(version_text("switchyard") + '\n');
  }
  return kDone;
}

} // namespace switchyard::host
