#include <host/check/answers.hpp>
#include <host/check/cases.hpp>
#include <host/check/peer.hpp>
#include <host/check/served.hpp>
#include <host/check/verdicts.hpp>

#include <algorithm>
#include <chrono>
#include <future>
#include <initializer_list>
#include <optional>
#include <poll.h>
#include <utility>

namespace switchyard::host {

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

namespace {

constexpr std::uint32_t kWarm = 10;             ///< swaps until pools and arenas have grown
constexpr std::uint64_t kGrowthMax = 64 * 1024; ///< bytes a swap
constexpr std::uint32_t kGrowthFrom = 20;       ///< swaps below which pages say nothing
constexpr std::size_t kRetainedTold = 3;        ///< generations; then there is no need for more
constexpr std::size_t kRetainedInRust = 15;     ///< which is no finding: as many as a server takes
constexpr auto kLeaveLimit = 40s;
constexpr auto kAcceptLimit = 10s;
constexpr auto kGoodbyeLimit = 2s;
constexpr auto kCutLimit = 300ms;      ///< for a drain to begin and, if it is over at once, to cut
constexpr int kAfterProvidersMs = 300; ///< for its threads and timers to call them

/// How many of `plugin`, as Served::plugin() tells it, are in one of `states`. None when the server
/// has gone, which is seen elsewhere.
std::size_t
generations_in(const boost::json::object& plugin, std::initializer_list<std::string_view> states) {
  const auto* generations = plugin.if_contains("generations");
  if (generations == nullptr) return 0;
  const auto count = std::ranges::count_if(generations->as_array(), [&](const auto& each) {
    return std::ranges::find(states, std::string_view{each.at("state").as_string()}) !=
           states.end();
  });
  return static_cast<std::size_t>(count);
}

/// Waits until no swap is under way and the old generation has left. The plugin as it is then;
/// nothing when that is not so within the limit.
std::optional<boost::json::object> left(const Served& served, std::string_view name = kUnderTrial) {
  const auto deadline = Clock::now() + kLeaveLimit;
  for (;;) {
    auto plugin = served.plugin(name);
    const auto going = generations_in(plugin, {"draining", "warm", "stopped"});
    const auto* last = plugin.if_contains("last_swap");
    if (going == 0 && (last == nullptr || last->at("result") != "under way")) return plugin;
    if (Clock::now() > deadline) return std::nullopt;
    static_cast<void>(::poll(nullptr, 0, 2));
  }
}

/// A connection of each protocol, which `asks` the request of its trial or is silent.
std::vector<Peer> one_of_each(const Served& served, const Examined& plugin, bool asks) {
  std::vector<Peer> open;
  for (std::size_t protocol = 0; protocol < served.protocols(); ++protocol) {
    auto peer = served.connect(protocol);
    if (!peer) continue;
    if (asks) peer->say(plugin.request(protocol));
    open.push_back(*std::move(peer));
  }
  return open;
}

/// One swap, with a connection of each protocol open across the flip. How many generations are
/// retained after it; nothing when enough is known.
std::optional<std::size_t>
swap_once(Served& served, const Examined& plugin, std::uint32_t number, CaseResult& result) {
  const auto when = "in swap " + std::to_string(number);
  auto across = one_of_each(served, plugin, number % 2 == 0);
  const auto swapped = served.swap();
  if (judge_alive(served, when, result)) return std::nullopt;
  if (!swapped) {
    result.find(with_errors(
        served, when + ", the new generation was refused: " + said_by_host(swapped.error())));
    return std::nullopt;
  }
  across.clear(); // their peers go, and the old generation with them
  const auto after = left(served);
  for (std::size_t other = 1; other <= served.others(); ++other)
    static_cast<void>(left(served, name_of_other(other))); // a user of it may want a restart
  if (judge_drained(served, when, result)) return std::nullopt;
  if (!after) {
    result.find(when + ", the old generation had not left after 40 s: see \"Leaving\" in ABI.md");
    return std::nullopt;
  }
  if (judge_alive(served, when, result)) return std::nullopt;
  return generations_in(*after, {"retained"});
}

/// Whether descriptors or threads, of which `counted` swaps have left `grown` more, go on growing.
/// If not, they are the serving generation's, and the one before was looked at too soon.
bool grows_on(
    Served& served,
    const Examined& plugin,
    std::size_t grown,
    std::uint32_t counted,
    CaseResult& result) {
  const auto after = served.state();
  const auto more = std::min<std::size_t>(counted, 2 * counted / grown + 1);
  for (std::uint32_t swap = 1; swap <= more; ++swap) {
    if (!swap_once(served, plugin, kWarm + counted + swap, result)) return true;
  }
  return held_beyond(after, served.settled(after)) != 0;
}

void judge_swaps(
    Served& served,
    const Examined& plugin,
    const ProcessState& before,
    const ProcessState& after,
    std::uint32_t counted,
    CaseResult& result) {
  const auto grown_by = held_beyond(before, after);
  if (counted > 0 && grown_by > 0 && grows_on(served, plugin, grown_by, counted, result))
    judge_growth(before, after, counted, "swap", result);
  if (counted < kGrowthFrom || after.resident <= before.resident) return;
  const auto each = (after.resident - before.resident) / counted;
  if (each <= kGrowthMax) return;
  const auto grown = std::to_string(each / 1024) + " KiB of memory stay behind with each swap: ";
  if (served.allocated() != 0) {
    result.find(grown + "free in destroy() what the instance has allocated");
  } else {
    result.notes.push_back(
        grown + "another malloc() is preloaded, and a sanitizer's keeps what is freed; check it "
                "without as well");
  }
}

/// The swap of a plugin that says at once that it has drained cuts what is under way. No finding:
/// a protocol may have its client ask again.
void ask_across(const PluginCheck& trial, const Examined& plugin, CaseResult& result) {
  auto served = Served::start(served_plugin(trial, plugin));
  if (!served) return result.find(said_by_host(served.error()));
  std::vector<std::pair<const Protocol&, Peer>> begun;
  for (std::size_t index = 0; index < served->protocols(); ++index) {
    if (plugin.request(index).size() < 2 || !answers(*served, plugin, index)) continue;
    auto peer = served->connect(index);
    if (!peer) continue;
    peer->say(plugin.request(index).substr(0, 1));
    begun.emplace_back(plugin.manifest.protocols[index], *std::move(peer));
  }
  if (begun.empty() || !served->swap()) return;
  static_cast<void>(served->connections_left(kCutLimit));
  for (auto& [protocol, peer] : begun) {
    peer.say(std::string_view{protocol.trial->send}.substr(1));
    if (peer.hears(protocol.trial->answer)) continue;
    result.notes.push_back(
        "a request of protocol " + protocol.name +
        " that had begun to come before a swap got no answer: unless a goodbye has told its "
        "client to ask again, let it end in drain(), and call done() only when none is left");
  }
  static_cast<void>(judge_alive(*served, "when a request came across a swap", result));
}

/// A plugin that has kept what a lease has led to calls code that has gone.
void swap_providers(const PluginCheck& trial, const Examined& plugin, CaseResult& result) {
  const auto wanted = served_plugin(trial, plugin);
  auto served = Served::start(wanted);
  if (!served) return result.find(said_by_host(served.error()));
  const auto before = answering(*served, plugin);
  for (std::size_t number = 1; number <= wanted.with.size(); ++number) {
    const auto name = name_of_other(number);
    const auto& file = wanted.with[number - 1].file;
    const auto swapped = served->swap(name);
    if (!swapped) { // it may be pinned, or be at fault itself
      if (judge_alive(
              *served, "while " + file + " was swapped, which may be at fault itself", result))
        return;
      result.notes.push_back(
          file + " could not be swapped under it: " + said_by_host(swapped.error()));
      continue;
    }
    static_cast<void>(left(*served, name));
    static_cast<void>(left(*served)); // it may want a restart
  }
  const auto answered = answers_again(*served, plugin, before);
  static_cast<void>(::poll(nullptr, 0, kAfterProvidersMs));
  const std::string when =
      "after a swap of its providers (use what a lease gives only until release())";
  if (judge_alive(*served, when, result)) return;
  if (!answered) {
    result.find(with_errors(
        *served,
        "after a swap of its providers, it gave the answer of its trial no more: "
        "what the old one had handed out says SY_REVOKED, and is to be opened anew"));
  }
  end_and_judge(*served, plugin, when, result);
}

/// Swaps an exclusive plugin while a client asks again and again; its quiesce() may end one
/// request.
void swap_under_a_client(const Served& served, const Examined& plugin, CaseResult& result) {
  std::size_t protocol = 0;
  while (protocol < served.protocols() && !answers(served, plugin, protocol))
    ++protocol;
  auto swapped = std::async(std::launch::async, [&] { static_cast<void>(served.swap()); });
  std::size_t lost = 0;
  while (protocol < served.protocols() && swapped.wait_for(1ms) == std::future_status::timeout)
    lost += answers(served, plugin, protocol) ? 0U : 1U;
  if (lost <= 1) return;
  result.notes.push_back(
      std::to_string(lost) +
      " clients that came during a hand-over got no answer: from the begin of quiesce() on, "
      "return SY_CANCELLED from serve() and leave the connection alone, and the host holds it");
}

/// What no swap that succeeds asks of an exclusive plugin: to go on after its quiesce().
void hand_back(const PluginCheck& trial, const Examined& plugin, CaseResult& result) {
  auto wanted = served_plugin(trial, plugin);
  wanted.hands_back = true;
  auto served = Served::start(wanted);
  if (!served) return result.find(said_by_host(served.error()));
  auto across = one_of_each(*served, plugin, true);
  served->wait_for_accepted(across.size(), kAcceptLimit);
  const auto before = answering(*served, plugin);
  swap_under_a_client(*served, plugin, result);
  const std::string when = "after a swap that had failed";
  if (judge_alive(*served, when, result)) return;
  // A swap that succeeds cuts them unseen. No finding: it may have said goodbye, and wait for that.
  if (served->connections_left(kGoodbyeLimit) != 0) {
    result.notes.emplace_back(
        "a connection from before quiesce() was still open after it: unless the plugin only waits "
        "for its peer to close, it can acknowledge there what the next generation never hears of");
  }
  across.clear();
  if (served->plugin()["state"] != "serving" || answering(*served, plugin) < before) {
    return result.find(with_errors(
        *served,
        when + ", the old generation did not serve again: take_over() also comes to an instance "
               "that has quiesced, and must undo that"));
  }
  end_and_judge(*served, plugin, when, result);
}

} // namespace

void swap_often(const PluginCheck& trial, const Examined& plugin, CaseResult& result) {
  auto served = Served::start(served_plugin(trial, plugin));
  if (!served) return result.find(said_by_host(served.error()));
  ProcessState before;
  std::uint32_t done = 0;
  while (done < trial.swaps) {
    const auto retained = swap_once(*served, plugin, done + 1, result);
    if (!retained) break;
    if (++done == kWarm) before = served->state();
    if (*retained >= (plugin.rust ? kRetainedInRust : kRetainedTold)) break;
  }
  result.did = std::to_string(done) + " swaps";
  if (result.verdict == Verdict::Found) return;

  judge_errors(*served, "after " + result.did, result);
  auto after = served->settled(before);
  if (served->retained().empty()) {
    judge_swaps(*served, plugin, before, after, done - std::min(done, kWarm), result);
  } else {
    for (auto* state : {&before, &after}) // the host keeps the copy of each open
      std::erase(state->descriptors, kFileOfTheTrial);
    if (plugin.rust && done > kWarm) judge_growth(before, after, done - kWarm, "swap", result);
    result.notes.emplace_back(
        std::string{plugin.rust ? "growth of memory" : "growth"} +
        " was not judged: code that stays in memory would explain it");
  }
  end_and_judge(*served, plugin, "after " + std::to_string(done) + " swaps", result);
  if (!trial.with.empty() && result.verdict != Verdict::Found) {
    result.did += ", and its providers";
    swap_providers(trial, plugin, result);
  }
  if (result.verdict == Verdict::Found) return;
  if (!plugin.manifest.exclusive) return ask_across(trial, plugin, result);
  result.did += ", and one that fails";
  hand_back(trial, plugin, result);
}

} // namespace switchyard::host
