#include <switchyard/bytes.hpp>
#include <switchyard/commands.h>
#include <switchyard/interfaces.hpp>

#include <host/cluster/plugin_commands.hpp>
#include <host/crash/boundary.hpp>
#include <host/plugin/control_call.hpp>
#include <host/plugin/control_thread.hpp>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

namespace switchyard::host {

namespace json = boost::json;

namespace {

/// Boost.JSON 1.81 reads 1e999 as infinity, and writes that as what is no JSON.
bool is_finite(const json::value& value) {
  if (const auto* number = value.if_double()) return std::isfinite(*number);
  if (const auto* array = value.if_array()) return std::ranges::all_of(*array, is_finite);
  const auto* object = value.if_object();
  return object == nullptr ||
         std::ranges::all_of(*object, [](const auto& member) { return is_finite(member.value()); });
}

/// A request that a plugin carries out.
struct Waiting {
  ControlReply reply;
  PluginCommands::Post post;

  /// What the plugin is given as context: a number and no address, for it may answer twice, or
  /// answer and refuse.
  static void* begin(Waiting waiting) {
    const std::lock_guard lock{mutex};
    all.emplace(++last, std::move(waiting));
    return reinterpret_cast<void*>(last); // NOLINT: it is never followed
  }

  /// Nothing the second time.
  static std::optional<Waiting> end(void* context) {
    const std::lock_guard lock{mutex};
    auto found = all.extract(reinterpret_cast<std::uintptr_t>(context));
    return found ? std::optional{std::move(found.mapped())} : std::nullopt;
  }

  static void done(void* context, sy_status status, sy_string answer) {
    const auto self = end(context);
    if (!self) return;
    boost::system::error_code problem;
    auto parsed = json::parse(view(answer), problem);
    if (!is_finite(parsed))
      parsed = failure("the plugin has answered with a number that is out of range");
    auto* const object = problem ? nullptr : parsed.if_object();
    auto told = object == nullptr ? failure("the plugin has given an answer that is no object")
                                  : std::move(*object);
    const auto* const reason = told.if_contains("error");
    if (status != SY_OK && (reason == nullptr || !reason->is_string()))
      told = failure("the plugin says no reason");
    if (told.contains("phase")) // it would be taken for a line before the answer
      told = failure("the plugin has answered with the key \"phase\", which no answer may have");
    self->post(
        [reply = self->reply, told = std::move(told)]() mutable { reply.end(std::move(told)); });
  }

  static inline std::mutex mutex; ///< of what follows
  static inline std::uintptr_t last = 0;
  static std::map<std::uintptr_t, Waiting>& all;
};

// Never destroyed: what is left refers to a thread that has ended.
std::map<std::uintptr_t, Waiting>& Waiting::all = *new std::map<std::uintptr_t, Waiting>;

} // namespace

/// Shared with the thread that makes it, which may be given up.
struct PluginCommands::Call {
  Lease<sy_commands> plugin;
  std::string word;
  std::string request;
  sy_status status = SY_OK;

  void make(void* waiting) {
    status = call_plugin(
        "carry_out()",
        word.c_str(),
        plugin->carry_out,
        plugin.provider(),
        to_c(std::string_view{request}),
        &Waiting::done,
        waiting);
  }
};

ControlReply PluginCommands::answer(
    std::string_view command, const json::object& request, std::chrono::milliseconds limit) {
  const std::string word{command.substr(0, command.find('.'))};
  auto* const handle = interfaces_.open(
      this, "the command " + std::string{command}, "switchyard." + word + ".commands/1");
  const std::unique_ptr<sy_interface, decltype(&Interfaces::close)> closed{
      handle, &Interfaces::close};
  const auto call =
      std::make_shared<Call>(Call{{interfaces_table(), handle}, word, json::serialize(request)});
  if (!call->plugin) {
    return failure(
        "no plugin of this server carries out '" + std::string{command} + "': enable [plugin." +
        word + "] in the configuration; if it is there, \"switchyard plugin why " + word +
        "\" says more");
  }
  if (hangs(call->plugin.provider()))
    return failure("the plugin is still in carry_out() of an earlier command: wait, or swap it");

  const ControlReply reply;
  auto* const waiting = Waiting::begin({reply, post_});
  const auto unless_answered = [&](const std::string& why) {
    return Waiting::end(waiting) ? ControlReply{failure(why)} : reply;
  };
  // One of its own: no step of a swap waits behind it, and no thread_local of the plugin's stays.
  ControlThread thread;
  if (!thread.begin(limit, [call, waiting] { call->make(waiting); }))
    return unless_answered("the system gives no thread for the command (TasksMax, ulimit -u)");
  if (!thread.settle()) {
    given_up_.emplace_back(call);
    return unless_answered(
        "the plugin has not returned from carry_out() within " + duration_text(limit) +
        " (limits.control_timeout); the command may still take effect");
  }
  return call->status == SY_OK ? reply : unless_answered("the plugin takes no such request");
}

bool PluginCommands::hangs(const void* provider) {
  std::erase_if(given_up_, [](const auto& call) { return call.expired(); });
  return std::ranges::any_of(given_up_, [provider](const auto& each) {
    const auto call = each.lock();
    return call && call->plugin.provider() == provider;
  });
}

} // namespace switchyard::host
