#include <proto/peerstream/status.hpp>

#include <consul/peerstream.pb.h>

#include <utility>

namespace switchyard::peerstream {

Status make_status(std::int32_t code, std::string message) {
  Status status;
  status.set_code(code);
  status.set_message(std::move(message));
  return status;
}

Status not_leading(std::string message, const std::string& leader) {
  auto status = make_status(kFailedPrecondition, std::move(message));
  hashicorp::consul::internal::peerstream::LeaderAddress address;
  address.set_address(leader);
  auto& detail = *status.add_details();
  detail.set_type_url("type.googleapis.com/hashicorp.consul.internal.peerstream.LeaderAddress");
  detail.set_value(address.SerializeAsString());
  return status;
}

Status leaving() {
  return make_status(kFailedPrecondition, "the server leaves: dial again");
}

} // namespace switchyard::peerstream
