#include <host/check/answers.hpp>
#include <host/check/cases.hpp>
#include <host/check/peer.hpp>
#include <host/check/served.hpp>
#include <host/check/sleep_watch.hpp>
#include <host/check/verdicts.hpp>

#include <algorithm>
#include <functional>
#include <random>
#include <utility>

namespace switchyard::host {

using namespace std::chrono_literals;

namespace {

constexpr std::size_t kTogether = 50;          ///< connections open at once
constexpr std::size_t kWarmRounds = 8;         ///< rounds until pools and buffers have grown
constexpr auto kSettle = 12s;                  ///< by then the log has a loop that is stuck
constexpr auto kRecover = 3s;                  ///< for a health that the load has spoilt
constexpr std::uint64_t kLeftMax = 128U << 10; ///< bytes that a series of connections may leave
constexpr std::size_t kLeakSeries = 8;         ///< a pool grows in some series, a leak in every one
constexpr std::size_t kPoolMax = 256; ///< descriptors and threads that no pool is taken to add
constexpr std::size_t kNonsenseMax = 4096;

/// What one connection does, the `at`-th of all; it may still be open when that returns.
using Behave = std::function<void(Peer& peer, std::size_t at)>;

/// Has `count` connections behave on the protocols in turn; false when the server has gone.
bool behave(const Served& served, std::size_t count, const Behave& how) {
  std::vector<Peer> open;
  for (std::size_t at = 0; at < count; ++at) {
    auto peer = served.connect(at % served.protocols());
    if (!peer) return false;
    how(*peer, at);
    open.push_back(*std::move(peer));
    if (open.size() >= kTogether) open.clear();
  }
  return true;
}

/// Series of connections to one server. A function that returns false has found what ends the case.
class Traffic {
public:
  Traffic(Served& served, const Examined& plugin, Behave how, std::string when, CaseResult& result)
      : served_{served},
        plugin_{plugin},
        how_{std::move(how)},
        when_{std::move(when)},
        result_{result} {}

  /// Finds what is left open and running after series of `count`, and what works no more.
  void judge(std::size_t count) {
    const auto answered = answering(served_, plugin_);
    if (!come_and_leave(kWarmRounds * kTogether)) return;
    const auto allocated = served_.allocated();
    if (!judge_held(count) || !judge_memory(allocated, count)) return;
    judge_errors(served_, when_, result_);
    const auto goes_on = answers_again(served_, plugin_, answered);
    const auto unwell = served_.unwell(kRecover);
    if (!alive()) return;
    if (!unwell.empty()) {
      result_.find(
          when_ + ", and " + std::to_string(kRecover.count()) +
          " s after all had gone, it was not well (" + said_by_host(unwell) +
          "), for which a server takes a new version back: let nothing that a peer does fail "
          "health(), and have what the plugin depends on running during the check");
    }
    if (!goes_on) {
      result_.find(with_errors(
          served_,
          when_ + ", it ceased to give the answer of its trial: however a connection ends, give "
                  "back what it has had (a place under a bound, a thread to be joined), and let "
                  "nothing of it stand in the way of the next"));
    }
    end_and_judge(served_, plugin_, when_, result_);
  }

private:
  bool alive() { return !judge_alive(served_, when_, result_); }

  bool come_and_leave(std::size_t count) {
    SleepWatch watch{served_.processes()};
    const auto accepted = served_.accepted();
    // On a busy machine all may have come and gone before the server has seen one.
    if (behave(served_, count, how_)) served_.wait_for_accepted(accepted + count, kSettle);
    if (!alive()) return false;
    const auto left = served_.connections_left(kSettle);
    if (const auto what = watch.end()) {
      result_.find(with_errors(
          served_,
          when_ + ", a loop waited most of the time for " + std::string{*what} +
              ", and all its connections with it: never block in a function that a loop calls; use "
              "a timer, a dial, or a thread of switchyard.host.threads/1"));
      return false;
    }
    if (left == 0) return true;
    result_.find(with_errors(
        served_,
        std::to_string(left) + " of " + std::to_string(count) + " connections stayed open " +
            std::to_string(kSettle.count()) +
            " s after their peers had gone: close one whose peer has closed or reset it, " +
            (plugin_.takes_descriptors() ? "a descriptor after shutdown(SHUT_RDWR), " : "") +
            "and never wait in a function that a loop calls"));
    return false;
  }

  /// Descriptors and threads.
  bool judge_held(std::size_t count) {
    const auto first = served_.state();
    auto earlier = first;
    for (std::size_t series = 1;; ++series) {
      if (!come_and_leave(count)) return false;
      const auto later = served_.settled(earlier);
      if (!alive()) return false;
      const auto grown = held_beyond(first, later);
      if (held_beyond(earlier, later) == 0) {
        if (grown == 0) return true;
        result_.notes.push_back(
            when_ + ", its descriptors and threads grew by " + std::to_string(grown) +
            " and then no more: that is taken for a pool");
        return true;
      }
      if (series == kLeakSeries || grown > kPoolMax) {
        judge_growth(first, later, series * count, "connection", result_);
        return true;
      }
      earlier = later;
    }
  }

  /// `earlier` was allocated before the series so far.
  bool judge_memory(std::uint64_t earlier, std::size_t count) {
    auto later = served_.allocated();
    for (std::size_t series = 1; earlier != 0 && later > earlier + kLeftMax; ++series) {
      if (series == kLeakSeries) {
        result_.find(
            "about " + std::to_string((later - earlier) / count) +
            " bytes of memory stay behind with each connection: free what belongs to one "
            "however it ends");
        break;
      }
      if (!come_and_leave(count)) return false;
      earlier = std::exchange(later, served_.allocated());
    }
    if (earlier == 0 || later == 0) {
      result_.notes.emplace_back(
          "memory that stays with connections was not looked for: the server does not tell what it "
          "has allocated; is another malloc() preloaded?");
    }
    return true;
  }

  Served& served_;
  const Examined& plugin_;
  const Behave how_;
  const std::string when_;
  CaseResult& result_;
};

/// A server under this behaviour.
void under(
    const PluginCheck& trial,
    const Examined& plugin,
    const Behave& how,
    const std::string& when,
    CaseResult& result) {
  auto served = Served::start(served_plugin(trial, plugin));
  if (!served) return result.find(said_by_host(served.error()));
  Traffic{*served, plugin, how, when, result}.judge(trial.connections);
}

std::string nonsense(std::mt19937_64& random) {
  std::uniform_int_distribution<std::size_t> sizes{1, kNonsenseMax};
  std::uniform_int_distribution<int> bytes{0, 255};
  std::string text(sizes(random), '\0');
  switch (random() % 4) {
  case 0: std::ranges::generate(text, [&] { return static_cast<char>(bytes(random)); }); break;
  case 1: std::ranges::fill(text, static_cast<char>(bytes(random))); break;
  case 2: { // lengths that promise more than comes
    std::ranges::fill(text, '\xff');
    text[0] = static_cast<char>(bytes(random));
    break;
  }
  default: { // what others begin with
    constexpr std::string_view kBegins[] = {
        "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n",
        "GET / HTTP/1.1\r\nHost: a\r\n\r\n",
        "\x16\x03\x01",
        "{\"a\":"};
    const auto begin = kBegins[random() % 4];
    std::ranges::generate(text, [&] { return static_cast<char>(bytes(random)); });
    text.insert(0, begin);
  }
  }
  return text;
}

/// Every way that TCP knows, with the request of its protocol or without.
Behave coming_and_going(const Examined& plugin) {
  return [&plugin](Peer& peer, std::size_t at) {
    const auto request = plugin.request(at % plugin.manifest.protocols.size());
    switch (at / 7 % 9) {
    case 0: break; // says nothing
    case 1: peer.shut_write(); break;
    case 2:
      peer.say("a");
      peer.reset();
      break;
    case 3:
      peer.say("\n");
      peer.shut_write();
      break;
    case 4: peer.say(request); break; // and reads no answer
    case 5:
      peer.say(request);
      peer.shut_write();
      break;
    case 6:
      peer.say(request);
      peer.reset();
      break;
    case 7: peer.say(request.substr(0, request.size() / 2)); break;
    default: peer.reset();
    }
  };
}

Behave talking_nonsense(std::uint64_t seed) {
  return [random = std::mt19937_64{seed}](Peer& peer, std::size_t at) mutable {
    const auto text = nonsense(random);
    const auto half = text.size() / 2;
    peer.say(std::string_view{text}.substr(0, half));
    peer.say(std::string_view{text}.substr(half));
    if (at % 3 == 0) peer.shut_write();
    if (at % 3 == 1) peer.reset();
  };
}

} // namespace

void come_and_go(const PluginCheck& trial, const Examined& plugin, CaseResult& result) {
  result.did = std::to_string(trial.connections) + " connections that come and go";
  under(trial, plugin, coming_and_going(plugin), "while connections came and went", result);
}

void talk_nonsense(const PluginCheck& trial, const Examined& plugin, CaseResult& result) {
  const auto seed = "--seed " + std::to_string(trial.seed);
  result.did = std::to_string(trial.connections) + " malformed connections, " + seed;
  const auto when = "while malformed connections came (" + seed + ")";
  under(trial, plugin, talking_nonsense(trial.seed), when, result);
}

void mingle(const PluginCheck& trial, const Examined& plugin, CaseResult& result) {
  const auto well = coming_and_going(plugin);
  const auto badly = talking_nonsense(trial.seed);
  const auto either = [&](Peer& peer, std::size_t at) {
    (at / plugin.manifest.protocols.size() % 2 == 0 ? well : badly)(peer, at);
  };
  const auto when =
      "while well and badly behaved connections came (--seed " + std::to_string(trial.seed);
  under(trial, plugin, either, when + ")", result);
}

} // namespace switchyard::host
