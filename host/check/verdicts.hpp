#pragma once

#include <host/check/cases.hpp>
#include <host/check/served.hpp>

#include <string>

namespace switchyard::host {

/// What a server is to serve for `trial`.
[[nodiscard]] ServedPlugin served_plugin(const PluginCheck& trial, const Examined& plugin);

/// A sentence of the host's without the names that the trial gave the plugin and its configuration.
[[nodiscard]] std::string said_by_host(std::string sentence);

/// `sentence`, and the last errors of a log that its author will not see.
[[nodiscard]] std::string with_errors(const Served& served, std::string sentence);

/// Waits for the end of a server that has been told to, and finds what is wrong with it: a crash, a
/// hang, code that had to stay. `when` is a clause about the plugin: "drained with …".
void judge_end(Served& served, const Examined& plugin, const std::string& when, CaseResult& result);

/// Tells a server that has no peers left to end: judge_end(), and judge_drained().
void end_and_judge(
    Served& served, const Examined& plugin, const std::string& when, CaseResult& result);

/// Finds that a drain had to be cut, of a server that has no peers. True when one was.
bool judge_drained(const Served& served, const std::string& when, CaseResult& result);

/// Finds that the server, or the process of an isolated plugin, has ended by itself, or has lost
/// a descriptor, or closed one that was not open. True then.
bool judge_alive(Served& served, const std::string& when, CaseResult& result);

/// Finds that it has closed connections for a fault of its own; to refuse one, as at a bound, is
/// a note.
void judge_errors(const Served& served, const std::string& when, CaseResult& result);

/// Finds descriptors and threads that `after` has more than `before`. `of` says what `times`
/// counts: "connection".
void judge_growth(
    const ProcessState& before,
    const ProcessState& after,
    std::uint64_t times,
    const std::string& of,
    CaseResult& result);

} // namespace switchyard::host
