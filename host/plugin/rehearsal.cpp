#include <host/plugin/control_call.hpp>
#include <host/plugin/keep_for_ever.hpp>
#include <host/plugin/rehearsal.hpp>
#include <host/services/instance_services.hpp>

#include <chrono>
#include <memory>
#include <utility>

namespace switchyard::host {
namespace {

struct Rehearsal {
  Rehearsal(const PluginEnvironment& around, const std::string& plugin)
      : limit{around.config.limits.control_timeout},
        services{around.trials, around.loops, plugin, {}} {}

  const std::chrono::milliseconds limit;
  InstanceServices services;
  std::unique_ptr<IsolatedCode> code;
};

/// Ends its process. On the thread of a call that was given up, once that returns.
void clear(Rehearsal* last) {
  std::unique_ptr<Rehearsal> trial{last};
  trial->code->api().destroy(trial->code->handle());
  const auto left = trial->services.leftovers(std::chrono::steady_clock::now() + trial->limit);
  if (!left.empty()) keep_for_ever(std::move(trial)); // a loop that is stuck may come for it
}

bool hangs(const OrRefusal<void>& call) {
  return !call && call.error().code == RefusalCode::CallHung;
}

} // namespace

OrRefusal<void> rehearse(const PluginEnvironment& around, StagedPlugin plugin, std::string config) {
  const auto name = plugin.name;
  const auto lacks_providers = !plugin.verified.manifest.requires_.empty();
  const std::shared_ptr<Rehearsal> trial{new Rehearsal{around, name}, clear};
  plugin.trial = true;
  trial->code = around.isolate(std::move(plugin));
  const auto ask = [&](const char* function, auto body) {
    return control_call(
        around.control,
        trial->limit + kStandInMargin,
        name,
        function,
        [trial, body = std::move(body)](sy_error* error) { return body(*trial, error); });
  };

  auto done = ask("a trial of init()", [text = std::move(config)](Rehearsal& of, sy_error* error) {
    auto* made = of.code->handle();
    return of.code->api().init(&of.services.host, {text.data(), text.size()}, &made, error);
  });
  const auto inited = done.has_value();
  if (inited) {
    done = ask("a trial of start()", [](Rehearsal& of, sy_error* error) {
      return of.code->api().start(of.code->handle(), error);
    });
  }
  if (hangs(done)) return done; // the call keeps the trial
  const auto survived = trial->code->standing().process != 0;
  if (inited) { // how it stops is judged when it has served
    static_cast<void>(ask("stop() of a trial", [](Rehearsal& of, sy_error* error) {
      const auto stopped = of.code->api().stop(of.code->handle(), error);
      of.services.phase = ServicePhase::Stopped;
      if (stopped == SY_OK) of.code->api().destroy(of.code->handle());
      return stopped;
    }));
  }
  if (lacks_providers && survived) return {};
  return done;
}

} // namespace switchyard::host
