// Any line as a request of the control socket. Of one that is taken for a swap, the swap does what
// "dry_run" says, with the whole path that it names.
#include <host/control/request.hpp>
#include <host/json/member.hpp>

#include <boost/json/parse.hpp>

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace switchyard::host;
  boost::system::error_code malformed;
  const std::string_view line{reinterpret_cast<const char*>(data), size};
  const auto value = boost::json::parse(line, malformed, {}, {.allow_invalid_utf8 = true});
  const auto* request = value.if_object();
  if (request == nullptr || mistake_in(*request)) return 0;
  if (text(*request, "command") != "plugin.swap") return 0;
  const auto* dry_run = request->if_contains("dry_run");
  if (dry_run != nullptr && *dry_run != flag(*request, "dry_run")) std::abort();
  if (text(*request, "library").find('\0') != std::string::npos) std::abort();
  return 0;
}
