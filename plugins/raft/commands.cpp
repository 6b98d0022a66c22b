#include <switchyard/bytes.hpp>
#include <switchyard/plugin.hpp>

#include <plugins/raft/commands.hpp>
#include <plugins/raft/instance.hpp>

#include <boost/json.hpp>

namespace switchyard::raft {
namespace {

boost::json::object followers_of(Node& node) {
  const auto followers = node.followers();
  if (!followers) return {{"error", "this server does not lead"}};
  boost::json::array all;
  for (const auto& [id, match, answers, trouble, brought] : *followers) {
    boost::json::object follower{
        {"id", id}, {"match", match}, {"trouble", trouble}, {"brought", brought}};
    if (answers) follower["answers"] = *answers;
    all.push_back(std::move(follower));
  }
  return {{"followers", std::move(all)}};
}

sy_status carry_out(void* provider, sy_string request, sy_control_done done, void* context) {
  return at_boundary([&]() -> sy_status {
    boost::json::error_code error;
    const auto asked = boost::json::parse(view(request), error);
    const auto* command = asked.is_object() ? asked.get_object().if_contains("command") : nullptr;
    if (command == nullptr || *command != "raft.followers") return SY_INVALID;
    auto& instance = Plugin<Instance>::of(provider);
    const auto answer = followers_of(instance.node());
    const sy_status status = answer.contains("error") ? sy_status{SY_REFUSED} : sy_status{SY_OK};
    const auto tell = [done, context, status, text = boost::json::serialize(answer)] {
      done(context, status, to_c(std::string_view{text}));
    };
    return instance.loops().post(Node::kHome, tell).value();
  });
}

} // namespace

const sy_commands& commands_table() noexcept {
  static constexpr sy_commands kTable{
      .struct_size = sizeof(sy_commands), .reserved = 0, .carry_out = carry_out};
  return kTable;
}

} // namespace switchyard::raft
