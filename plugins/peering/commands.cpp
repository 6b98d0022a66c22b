#include <plugins/peering/commands.hpp>
#include <plugins/peering/describe.hpp>
#include <plugins/peering/instance.hpp>

#include <boost/json/array.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <algorithm>
#include <chrono>
#include <exception>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

namespace switchyard::peering {

namespace json = boost::json;

namespace {

using Answer = GrpcResult<json::object>;

std::string text(const json::object& request, std::string_view key) {
  const auto* value = request.if_contains(key);
  return value != nullptr && value->is_string() ? std::string{value->get_string()} : std::string{};
}

std::vector<std::string> texts(const json::object& request, std::string_view key) {
  std::vector<std::string> texts;
  if (const auto* list = request.if_contains(key); list != nullptr && list->is_array()) {
    for (const auto& each : list->get_array())
      if (each.is_string()) texts.emplace_back(each.get_string());
  }
  return texts;
}

json::object shown(const Management& management, const messages::Peering& peering) {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return describe(
      peering, management.why(peering.id()), std::chrono::duration_cast<std::chrono::seconds>(now));
}

Task<Answer> generate_token(const Management& management, json::object asked) {
  messages::GenerateTokenRequest request;
  request.set_peername(text(asked, "name"));
  for (const auto& address : texts(asked, "addresses"))
    request.add_serverexternaladdresses(address);
  const auto reply = co_await management.run(&Management::generate_token, std::move(request));
  if (!reply) co_return reply.status();
  co_return json::object{{"token", (*reply).peeringtoken()}};
}

Task<Answer> establish(const Management& management, json::object asked) {
  messages::EstablishRequest request;
  request.set_peername(text(asked, "name"));
  request.set_peeringtoken(text(asked, "token"));
  const auto reply = co_await management.run(&Management::establish, std::move(request));
  if (!reply) co_return reply.status();
  co_return json::object{{"ok", true}};
}

Task<Answer> read(const Management& management, json::object asked) {
  messages::PeeringReadRequest request;
  request.set_name(text(asked, "name"));
  const auto reply = co_await management.run(&Management::read, std::move(request));
  if (!reply) co_return reply.status();
  if (!(*reply).has_peering()) co_return json::object{{"peering", nullptr}};
  co_return json::object{{"peering", shown(management, (*reply).peering())}};
}

Task<Answer> list(const Management& management, json::object) {
  const auto reply = co_await management.run(&Management::list, messages::PeeringListRequest{});
  if (!reply) co_return reply.status();
  json::array peerings;
  for (const auto& peering : (*reply).peerings())
    peerings.push_back(shown(management, peering));
  co_return json::object{{"peerings", std::move(peerings)}};
}

Task<Answer> remove(const Management& management, json::object asked) {
  messages::PeeringDeleteRequest request;
  request.set_name(text(asked, "name"));
  const auto reply = co_await management.run(&Management::remove, std::move(request));
  if (!reply) co_return reply.status();
  co_return json::object{{"ok", true}};
}

Task<Answer> change_exports(const Management& management, json::object asked) {
  ExportChange change{
      text(asked, "name"), texts(asked, "services"), text(asked, "command") == "peering.export"};
  const auto reply = co_await management.run(&Management::change_exports, std::move(change));
  if (!reply) co_return reply.status();
  json::array services((*reply).names.begin(), (*reply).names.end());
  if ((*reply).all) services.emplace_back("*");
  co_return json::object{{"services", std::move(services)}};
}

struct Order {
  std::string_view name;
  Task<Answer> (*carry_out)(const Management& management, json::object asked);
};

constexpr Order kOrders[] = {
    {"peering.generate-token", generate_token},
    {"peering.establish", establish},
    {"peering.read", read},
    {"peering.list", list},
    {"peering.delete", remove},
    {"peering.export", change_exports},
    {"peering.unexport", change_exports},
};

/// What an operator is told of a call that has failed.
std::string sentence(const Server& server, const GrpcStatus& status) {
  if (server.ready()) return status.message;
  if (server.elected())
    return "this server leads, but its catalog has not caught up yet: try again (" +
           status.message + ')';
  const auto leader = server.leader();
  const auto where = leader.empty() ? "no server of this cluster leads now"
                                    : "this server does not lead: ask the one at " + leader;
  return status.message == Management::kNotLeading ? where : status.message + "; " + where;
}

/// Carries out the work and tells its end, also when that is an exception.
Task<> answer(Instance& instance, Task<Answer> work, sy_control_done done, void* context) {
  json::object told;
  try {
    auto result = co_await std::move(work);
    told = result ? std::move(*result)
                  : json::object{{"error", sentence(instance.server(), result.status())}};
  } catch (const std::exception& failure) {
    told = {{"error", failure.what()}};
  }
  const auto text = json::serialize(told);
  done(context, told.contains("error") ? SY_REFUSED : SY_OK, to_c(std::string_view{text}));
}

sy_status carry_out(void* provider, sy_string request, sy_control_done done, void* context) {
  return at_boundary([&] {
    boost::system::error_code problem;
    auto parsed = json::parse(view(request), problem);
    auto* const asked = problem ? nullptr : parsed.if_object();
    if (asked == nullptr) return SY_INVALID;
    const auto* const known = std::ranges::find(kOrders, text(*asked, "command"), &Order::name);
    if (known == std::end(kOrders)) return SY_INVALID;
    auto& instance = Plugin<Instance>::of(provider);
    auto work = known->carry_out(instance.management(), std::move(*asked));
    instance.server().background().start(answer(instance, std::move(work), done, context));
    return SY_OK;
  });
}

constexpr sy_commands kTable = {
    .struct_size = sizeof(sy_commands), .reserved = 0, .carry_out = carry_out};

} // namespace

const sy_commands& commands_table() noexcept {
  return kTable;
}

} // namespace switchyard::peering
