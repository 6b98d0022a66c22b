#include <host/check/verdicts.hpp>
#include <host/file/absolute_path.hpp>

#include <boost/algorithm/string/erase.hpp>
#include <boost/algorithm/string/replace.hpp>

#include <algorithm>
#include <csignal>
#include <map>
#include <optional>

namespace switchyard::host {

using namespace std::chrono_literals;

namespace {

constexpr auto kEndLimit = 70s; ///< more than drain and every control call may take

/// "3 × socket, pipe"
std::string counted(const std::vector<std::string>& names) {
  std::map<std::string, std::size_t> times;
  for (const auto& name : names)
    ++times[name];
  std::string text;
  for (const auto& [name, count] : times) {
    if (!text.empty()) text += ", ";
    if (count > 1) text += std::to_string(count) + " × ";
    text += name;
  }
  return text;
}

std::string connections(std::uint64_t count) {
  return count == 1 ? "a connection" : std::to_string(count) + " connections";
}

/// What to do about a thing that the host has found left behind.
std::string remedy(const std::string& reason) {
  const auto about = [&](const char* word) { return reason.find(word) != reason.npos; };
  if (about("did not return")) return "return from every call within limits.control_timeout";
  if (about("thread")) return "join every thread before stop() returns";
  if (about("timer")) return "stop every timer, on its loop, before stop() returns";
  if (about("connection")) return "close every connection in abort_all(), or before stop() returns";
  if (about("post")) return "wait in stop() for what was posted";
  if (about("dial")) return "take or end every dial before stop() returns";
  if (about("let go") || about("lease")) return "release a lease after each call";
  if (about("mapped"))
    return "no thread_local with a destructor on a thread of the host, no exported templates; or "
           "have it served with isolation = \"process\"";
  return "see \"Leaving\" in ABI.md";
}

/// Finds that a process of an isolated plugin has ended. True when one has.
bool judge_process(const Served& served, const std::string& when, CaseResult& result) {
  const auto ends = served.process_ends();
  if (ends.empty()) return false;
  result.find(when + ", the plugin's process ended: " + ends.front() + served.crash_site());
  return true;
}

void judge_sanitized(const Served& served, const std::string& when, CaseResult& result) {
  if (const auto report = served.sanitizer_report(); !report.empty())
    result.find(when + ", a sanitizer said: " + report);
}

/// Finds what the host has seen it do wrong, as a close(2) of what was not open. True when it has.
bool judge_breaches(const Served& served, const std::string& when, CaseResult& result) {
  const auto breaches = served.breaches();
  for (const auto& breach : breaches)
    result.find(when + ", " + breach);
  const auto stray = served.stray_close();
  if (stray.empty()) return !breaches.empty();
  result.find(
      when + ", " + stray +
      ": in a busy server that number is another connection's by then; close none twice, and none "
      "that was given to adopt() or refused in serve_descriptor()");
  return true;
}

/// The first thing that the host had to do for it and that has `words` in it.
std::optional<std::string> forced(const Served& served, std::string_view words) {
  for (auto& what : served.forced()) {
    if (what.find(words) != what.npos) return std::move(what);
  }
  return std::nullopt;
}

void judge_forgotten(const Served& served, CaseResult& result) {
  if (const auto left = forced(served, " open, which w"))
    result.find("it " + *left + " for it: " + remedy("connection"));
  if (const auto left = forced(served, "running after stop()"))
    result.find("it " + *left + ": " + remedy("timer") + ", also where no drain() has come before");
}

/// In a process of its own that does no harm. Of a plugin that is served in the server's, such a
/// process is a trial, which stops it as a swap does that has failed.
void judge_left_to_process(const Served& served, CaseResult& result) {
  const auto left = served.left_to_process();
  if (left.empty()) return;
  if (served.isolated())
    return result.notes.push_back("only the end of its process has ended " + left.front());
  result.find(
      "it left " + left.front() +
      " behind when it was stopped without a drain(), as after a swap that has failed; that can "
      "crash a server: " +
      remedy(left.front()));
}

/// Its log goes with the server, and what a thread or a timer has thrown is nowhere else.
void note_errors(const Served& served, CaseResult& result) {
  const auto mark = "plugin." + std::string{kUnderTrial} + ": ";
  for (const auto& error : served.errors()) {
    const auto at = error.find(mark);
    if (at == error.npos) continue;
    auto note =
        "its log has an error, on which an operator is to act: " + error.substr(at + mark.size());
    if (std::ranges::find(result.notes, note) == result.notes.end())
      result.notes.push_back(std::move(note));
  }
}

/// Finds what has kept generations in memory; for a plugin in Rust whose runtime did it, a note.
void judge_retained(const Served& served, const Examined& plugin, CaseResult& result) {
  auto reasons = served.retained();
  if (reasons.empty()) return;
  const auto times = reasons.size();
  const auto excused = [&](const std::string& reason) {
    return plugin.rust && reason.find("mapped") != reason.npos;
  };
  const auto fault = std::ranges::find_if_not(reasons, excused);
  const auto& reason = fault != reasons.end() ? *fault : reasons.front();
  std::string sentence = "its code had to stay in memory";
  if (times > 1) sentence += " at least " + std::to_string(times) + " times";
  sentence += ": " + said_by_host(reason);
  if (excused(reason))
    result.notes.push_back(
        sentence + ": Rust's standard library has made a thread-local on a thread of the host, for "
                   "itself or for a thread_local! of the plugin's; a server serves on, and asks "
                   "for a restart after 16 swaps");
  else
    result.find(sentence + ": " + remedy(reason));
}

} // namespace

ServedPlugin served_plugin(const PluginCheck& trial, const Examined& plugin) {
  ServedPlugin served{.file = absolute_path(trial.file), .config = trial.config};
  served.isolation = trial.isolation;
  served.tls = trial.tls;
  for (const auto& other : trial.with) { // FILE or FILE=JSON
    const auto end = std::min(other.find("={"), other.size());
    served.with.push_back(
        {absolute_path(other.substr(0, end)), end == other.size() ? "{}" : other.substr(end + 1)});
  }
  for (const auto& protocol : plugin.manifest.protocols)
    served.protocols.push_back(protocol.name);
  return served;
}

std::string said_by_host(std::string sentence) {
  const auto prefix = "plugin " + std::string{kUnderTrial} + ": ";
  if (sentence.starts_with(prefix)) sentence.erase(0, prefix.size());
  // The author has given options, and no file to point into.
  const auto place = " at " + std::string{kTrialFile} + ":0";
  boost::replace_first(
      sentence, R"(take isolation = "process")" + place + " away", "leave out --isolated");
  boost::erase_all(sentence, place);
  if (sentence.find("requires") != sentence.npos && sentence.find("provides") != sentence.npos)
    sentence += " (name its file with --with)";
  return sentence;
}

std::string with_errors(const Served& served, std::string sentence) {
  for (const auto& error : served.errors())
    sentence +=
        "; the log says: " + error.substr(std::min(error.find_first_not_of(' '), error.size()));
  return sentence;
}

void judge_end(
    Served& served, const Examined& plugin, const std::string& when, CaseResult& result) {
  const auto how = served.end(kEndLimit);
  if (how.starts_with("it was ended by") && !served.crash_site().empty())
    result.find(when + ", the process crashed: " + how);
  else if (how.starts_with("it was ended by"))
    result.find(
        when + ", the process crashed (" + how +
        "): code of the plugin may have run after it was told to stop, or after it was unloaded");
  else if (!how.empty())
    result.find(when + ", the process did not end well: " + said_by_host(how));
  judge_process(served, when, result);
  judge_sanitized(served, when, result);
  judge_breaches(served, when, result);
  judge_retained(served, plugin, result);
  judge_forgotten(served, result);
  if (const auto failed = served.failed_stops(); !failed.empty())
    result.find(when + ", stop() failed, and destroy() was not called: " + failed.front());
  judge_left_to_process(served, result);
  if (const auto failed = served.failed_drain(); !failed.empty())
    result.find(
        when + ", " + failed +
        ": a server then cuts its connections; return SY_OK, and call done() when none is left");
  if (result.verdict != Verdict::Found) note_errors(served, result);
}

void end_and_judge(
    Served& served, const Examined& plugin, const std::string& when, CaseResult& result) {
  served.signal(SIGTERM);
  judge_end(served, plugin, when, result);
  judge_drained(served, when, result);
}

bool judge_drained(const Served& served, const std::string& when, CaseResult& result) {
  const auto cut = forced(served, "did not drain");
  if (cut)
    result.find(
        when + ", it " + *cut +
        " although no peer was left: end a connection when its peer has, and call done() of "
        "drain() when none is left");
  return cut.has_value();
}

bool judge_alive(Served& served, const std::string& when, CaseResult& result) {
  const auto how = served.ended_early();
  const bool breached = judge_breaches(served, when, result); // first: it may cause the rest
  if (!how.empty()) {
    result.find(when + ", the process ended: " + how);
  } else if (served.lost_descriptor_zero()) { // the next close(0) meets what is another's
    result.find(
        when + ", descriptor 0 was closed, which is not the plugin's: set one that is not open "
               "to -1, and close none twice");
  } else if (!judge_process(served, when, result) && !breached) {
    return false;
  }
  judge_sanitized(served, when, result);
  return true;
}

void judge_errors(const Served& served, const std::string& when, CaseResult& result) {
  if (const auto refused = served.refused(); refused != 0) {
    result.notes.push_back(with_errors(
        served,
        when + ", it refused " + connections(refused) +
            ", or let an exception do so, for which a server takes a new version back: at a bound, "
            "close the connection with SY_CLOSE_LIMIT and return SY_OK"));
  }
  const auto count = served.closed_as_internal();
  if (count == 0) return;
  result.find(with_errors(
      served,
      when + ", it closed " + connections(count) +
          " as internal, or let an exception or a panic do so, for which a server takes a new "
          "version back: close with SY_CLOSE_PROTOCOL_ERROR what a peer gets wrong, and have what "
          "the plugin depends on running during the check"));
}

void judge_growth(
    const ProcessState& before,
    const ProcessState& after,
    std::uint64_t times,
    const std::string& of,
    CaseResult& result) {
  const auto per = " after " + std::to_string(times) + ' ' + of + "s";
  if (const auto more = added(before.descriptors, after.descriptors);
      after.descriptors.size() > before.descriptors.size())
    result.find(
        std::to_string(after.descriptors.size() - before.descriptors.size()) +
        " descriptors more are open" + per + " (" + counted(more) +
        "): close what the plugin opens");
  if (const auto more = added(before.threads, after.threads);
      after.threads.size() > before.threads.size())
    result.find(
        std::to_string(after.threads.size() - before.threads.size()) + " threads more run" + per +
        " (" + counted(more) + "): end what the plugin starts, before stop() returns");
}

} // namespace switchyard::host
