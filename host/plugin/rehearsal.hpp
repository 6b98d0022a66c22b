#pragma once

#include <host/plugin/instance.hpp>

#include <string>

namespace switchyard::host {

/// Runs init and start of `plugin` with its `config` in a process of its own, which is ended again;
/// where its manifest says `rehearse` also activate, health and `prove_answers`. What crashes,
/// hangs or fails there is refused; but one that requires interfaces may fail, for nobody provides
/// them there. On the caller of the control thread.
[[nodiscard]] OrRefusal<void> rehearse(
    const PluginEnvironment& around,
    const StagedPlugin& plugin,
    std::string config,
    const AnswerProof& prove_answers);

} // namespace switchyard::host
