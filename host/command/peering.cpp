#include "peering.hpp"

#include "confirm.hpp"
#include "report.hpp"
#include "server_answer.hpp"
#include "table.hpp"

#include <host/json/member.hpp>
#include <host/log/clean.hpp>
#include <proto/settings/duration.hpp>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include <cstdio>
#include <iostream>
#include <optional>
#include <thread>
#include <unistd.h>

namespace switchyard::host {

namespace json = boost::json;

namespace {

constexpr std::chrono::milliseconds kLookAgain{200};

/// The strings that `peering` has under `key`, in one line.
std::string line(const json::object& peering, std::string_view key) {
  std::string line;
  for (const auto& each : list(peering, key)) {
    if (!each.is_string()) continue;
    if (!line.empty()) line += ' ';
    line += each.get_string();
  }
  return line;
}

std::string count(const json::object& peering, std::string_view key) {
  const auto* list = peering.if_contains(key);
  return list != nullptr && list->is_array() ? std::to_string(list->get_array().size()) : "";
}

std::string list_text(const json::object& answer) {
  Table table{
      {{"PEER"},
       {"STATE"},
       {"DATACENTER"},
       {"DIALS"},
       {"IMPORTED", Table::Align::Right},
       {"EXPORTED", Table::Align::Right}}};
  const auto& peerings = list(answer, "peerings");
  if (peerings.empty()) return "no cluster is a peer of this one\n";
  for (const auto& each : peerings) {
    const auto* peering = each.if_object();
    if (peering == nullptr) continue;
    table.add(
        {text(*peering, "name"),
         text(*peering, "state"),
         clean(text(*peering, "datacenter")), // the peer's words
         holds(*peering, "dials") ? "yes" : "no",
         count(*peering, "imported"),
         count(*peering, "exported")});
  }
  return table.text();
}

std::string read_text(const json::object& peering) {
  std::string shown = text(peering, "name") + ": " + text(peering, "state") + "\n";
  const auto tell = [&](const char* title, const std::string& what) {
    if (!what.empty()) shown += title + clean(what) + "\n";
  };
  tell("why:        ", text(peering, "why"));
  tell("id:         ", text(peering, "id"));
  tell("datacenter: ", text(peering, "datacenter"));
  tell("dialled at: ", line(peering, "addresses"));
  tell("imported:   ", line(peering, "imported"));
  tell("exported:   ", line(peering, "exported"));
  if (const auto* seconds = peering.if_contains("received_s"))
    tell("heard:      ", json::serialize(*seconds) + " s ago");
  return shown;
}

json::object request(const char* command, const PeeringOrder& order) {
  return {{"command", command}, {"name", order.name}};
}

/// Looks at a peering until its state is `wanted`, and says each on the way; empty: until there is
/// none.
ExitCode follow(const Target& target, const PeeringOrder& order, const std::string& wanted) {
  const auto deadline = std::chrono::steady_clock::now() + order.wait;
  std::optional<std::string> before;
  for (;;) {
    json::object answer;
    const auto code =
        with_answer(target, request("peering.read", order), [&](const json::object& told) {
          answer = told;
          return kDone;
        });
    if (code != kDone) return code;
    const auto* peering = answer["peering"].if_object();
    const auto state = peering != nullptr ? text(*peering, "state") : std::string{};
    if (target.output == Output::Text && state != before)
      print(order.name + ": " + (state.empty() ? "gone" : state) + "\n");
    if (state == wanted || order.wait == order.wait.zero()) {
      if (target.output == Output::Json) print(answer);
      return kDone;
    }
    if (state.empty()) return report(target.output, kFailed, order.name + " has been deleted");
    if (std::chrono::steady_clock::now() > deadline) {
      const auto why = clean(text(*peering, "why"));
      return report(
          target.output,
          kFailed,
          order.name + " is " + state + " after " + settings::format_duration(order.wait) +
              "; it goes on by itself" +
              (why.empty() ? ", and the log of the leader says what keeps it"
                           : ". What keeps it: " + why));
    }
    before = state;
    std::this_thread::sleep_for(kLookAgain);
  }
}

ExitCode change_exports(const Target& target, const char* command, const PeeringOrder& order) {
  auto asked = request(command, order);
  asked["services"] = json::array(order.services.begin(), order.services.end());
  return with_answer(target, asked, [&](const json::object& answer) {
    if (target.output == Output::Json) {
      print(answer);
    } else {
      const auto services = line(answer, "services");
      print(order.name + " gets " + (services.empty() ? "nothing" : services) + "\n");
    }
    return kDone;
  });
}

} // namespace

ExitCode peering_generate_token(const Target& target, const PeeringOrder& order) {
  auto asked = request("peering.generate-token", order);
  asked["addresses"] = json::array(order.addresses.begin(), order.addresses.end());
  return with_answer(target, asked, [&](const json::object& answer) {
    if (target.output == Output::Json) {
      print(answer);
    } else {
      print(text(answer, "token") + "\n");
    }
    return kDone;
  });
}

ExitCode peering_establish(const Target& target, const PeeringOrder& order) {
  auto token = order.token;
  if (token.empty()) {
    if (::isatty(STDIN_FILENO) != 0) std::fputs("Token: ", stderr);
    std::cin >> token;
  }
  if (token.empty()) return report(target.output, kUsage, "there is no token on standard input");
  auto asked = request("peering.establish", order);
  asked["token"] = token;
  const auto code = with_answer(target, asked, [](const json::object&) { return kDone; });
  return code == kDone ? follow(target, order, "active") : code;
}

ExitCode peering_list(const Target& target) {
  return with_answer(target, {{"command", "peering.list"}}, [&](const json::object& answer) {
    if (target.output == Output::Json) {
      print(answer);
    } else {
      print(list_text(answer));
    }
    return kDone;
  });
}

ExitCode peering_read(const Target& target, const PeeringOrder& order) {
  return with_answer(target, request("peering.read", order), [&](const json::object& answer) {
    const auto& peering = part(answer, "peering");
    if (peering.empty())
      return report(target.output, kFailed, "no peer is named '" + order.name + "'");
    if (target.output == Output::Json) {
      print(answer);
    } else {
      print(read_text(peering));
    }
    return kDone;
  });
}

ExitCode peering_export(const Target& target, const PeeringOrder& order) {
  return change_exports(target, "peering.export", order);
}

ExitCode peering_unexport(const Target& target, const PeeringOrder& order) {
  return change_exports(target, "peering.unexport", order);
}

ExitCode peering_delete(const Target& target, const PeeringOrder& order) {
  ExitCode code = kDone;
  const auto warning = "This ends the peering with " + order.name +
                       ": what each cluster has of the other's services goes at both ends, and a "
                       "new one takes a new token.";
  if (!meant(target.output, order.yes, warning, code)) return code;
  const auto known =
      with_answer(target, request("peering.read", order), [&](const json::object& answer) {
        if (!part(answer, "peering").empty()) return kDone;
        return report(target.output, kFailed, "no peer is named '" + order.name + "'");
      });
  if (known != kDone) return known;
  code = with_answer(
      target, request("peering.delete", order), [](const json::object&) { return kDone; });
  return code == kDone ? follow(target, order, "") : code;
}

} // namespace switchyard::host
