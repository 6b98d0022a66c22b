#include <switchyard/status.hpp>

#include <plugins/catalog/endpoints/endpoints.hpp>
#include <plugins/catalog/endpoints/replies.hpp>
#include <proto/consul/internal.hpp>

namespace switchyard::catalog {
namespace {

constexpr std::string_view kEventFire = "Internal.EventFire";

/// Agents hear of events by gossip alone: it is answered once whoever plays that has taken it.
void fire_event(Server& server, const CallPointer& call, const consul::EventFireRequest& request) {
  if (!is_here(server, call, request.datacenter)) return;
  const auto address = "127.0.0.1:" + std::to_string(server.config().gossip_rpc_port);
  const auto done = [&server, call, address](
                        sy_status status, std::string_view error, std::span<const std::byte>) {
    if (status != SY_OK) {
      return call->fail(
          "the gossip of this server does not answer at " + address +
          " (gossip_rpc_port): " + to_error_code(status).message());
    }
    if (!error.empty()) return call->fail(error);
    consul::EventFireResponse reply;
    server.leadership().describe(reply);
    reply_structure(*call, reply);
  };
  const auto status = server.remote().call(address, SY_DIAL_CLEAR, kEventFire, call->body(), done);
  if (status != SY_OK) done(status, {}, {});
}

void refuse_event(Server&, const CallPointer& call, const consul::EventFireRequest&) {
  call->fail("events go by gossip, and the catalog of this server has no gossip_rpc_port");
}

} // namespace

void add_events(Endpoints& endpoints, const Config& config) {
  if (config.gossip_rpc_port == 0) return endpoints.leaders(kEventFire, false, refuse_event);
  endpoints.anywhere(kEventFire, fire_event);
}

} // namespace switchyard::catalog
