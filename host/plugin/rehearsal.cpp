#include <host/plugin/control_call.hpp>
#include <host/plugin/keep_for_ever.hpp>
#include <host/plugin/rehearsal.hpp>
#include <host/services/instance_services.hpp>

#include <chrono>
#include <memory>
#include <utility>

namespace switchyard::host {
namespace {

using enum RefusalCode;

/// What the control thread and the loops have of a rehearsal.
struct Stage {
  Stage(const PluginEnvironment& around, StagedPlugin plugin)
      : limit{around.config.limits.control_timeout},
        manifest{plugin.verified.manifest},
        services{around.trials, around.loops, plugin.name, {}} {
    plugin.trial = true;
    code = around.isolate(std::move(plugin));
  }

  const std::chrono::milliseconds limit;
  const Manifest manifest;
  InstanceServices services;
  std::unique_ptr<IsolatedCode> code;
};

/// Ends its process. On the thread of a call that was given up, once that returns.
void clear(Stage* last) {
  std::unique_ptr<Stage> stage{last};
  stage->code->api().destroy(stage->code->handle());
  const auto left = stage->services.leftovers(std::chrono::steady_clock::now() + stage->limit);
  if (!left.empty()) keep_for_ever(std::move(stage)); // a loop that is stuck may come for it
}

bool is(const OrRefusal<void>& done, RefusalCode code) {
  return !done && done.error().code == code;
}

} // namespace

OrRefusal<void> rehearse(
    const PluginEnvironment& around,
    const StagedPlugin& plugin,
    std::string config,
    const AnswerProof& prove_answers) {
  const std::shared_ptr<Stage> stage{new Stage{around, plugin}, clear};
  const auto& manifest = stage->manifest;
  auto& code = *stage->code;
  const ControlCaller call{around.control, stage->limit + kStandInMargin, plugin.name};
  const auto ask = [&](const char* name, auto function) {
    return call(name, [stage, function](sy_error* error) {
      return function(stage->code->handle(), error);
    });
  };

  auto done = call("a trial of init()", [stage, text = std::move(config)](sy_error* error) {
    auto* made = stage->code->handle();
    return stage->code->api().init(&stage->services.host, {text.data(), text.size()}, &made, error);
  });
  const auto inited = done.has_value();
  if (done) done = ask("a trial of start()", code.api().start);
  if (done && manifest.rehearse) done = ask("a trial of activate()", code.api().activate);
  if (done && manifest.rehearse) done = ask("a trial of health()", code.api().health);
  const auto served = done && manifest.rehearse;
  if (served) done = prove_answers({code.api(), code.handle(), manifest, stage->services});
  if (is(done, CallHung)) return done; // the call keeps the stage
  const auto survived = code.standing().process != 0;
  if (inited) static_cast<void>(ask("stop() of a trial", code.api().stop));

  // How one stops that has not served is judged when it has.
  if (const auto end = code.standing().last_end; served && !end.empty()) {
    if (survived && is(done, TrialSilent)) return done; // its loop is stuck
    return refuse(TrialFatal, plugin.name, {std::to_string(plugin.generation), end});
  }
  if (done || manifest.requires_.empty() || !survived) return done;
  if (manifest.rehearse) {
    around.services.log.write(
        plugin.name,
        SY_LOG_WARN,
        "its rehearsal ends early, as it may without its providers why=\"" + done.error().text +
            '"');
  }
  return {};
}

} // namespace switchyard::host
