#include <plugins/peering/describe.hpp>
#include <plugins/peering/records.hpp>

#include <boost/json/array.hpp>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>

namespace switchyard::peering {

namespace json = boost::json;

namespace {

const char* state_name(messages::PeeringState state) {
  constexpr std::array kNames{
      "undefined", "pending", "establishing", "active", "failing", "deleting", "terminated"};
  const auto at = static_cast<std::size_t>(state);
  return at < kNames.size() ? kNames[at] : "unknown";
}

json::array strings(const google::protobuf::RepeatedPtrField<std::string>& from) {
  return json::array(from.begin(), from.end());
}

} // namespace

json::object
describe(const messages::Peering& peering, std::string_view why, std::chrono::seconds now) {
  const auto& stream = peering.streamstatus();
  json::object told{
      {"name", peering.name()},
      {"id", peering.id()},
      {"state", state_name(peering.state())},
      {"dials", dials(peering)},
      {"datacenter", peering.remote().datacenter()},
      {"addresses", strings(addresses_in(peering))},
      {"imported", strings(stream.importedservices())},
      {"exported", strings(stream.exportedservices())}};
  if (peering.state() == messages::FAILING && !why.empty()) told["why"] = why;
  const auto since = [&](const char* key, bool known, const google::protobuf::Timestamp& time) {
    if (known) told[key] = std::max<std::int64_t>(now.count() - time.seconds(), 0);
  };
  since("heartbeat_s", stream.has_lastheartbeat(), stream.lastheartbeat());
  since("received_s", stream.has_lastreceive(), stream.lastreceive());
  since("sent_s", stream.has_lastsend(), stream.lastsend());
  return told;
}

} // namespace switchyard::peering
