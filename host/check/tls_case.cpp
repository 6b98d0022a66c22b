#include <host/check/answers.hpp>
#include <host/check/cases.hpp>
#include <host/check/served.hpp>
#include <host/check/verdicts.hpp>

namespace switchyard::host {

namespace {

/// No finding when the answer stays away: it may want names that the certificate does not have.
void ask_once(const PluginCheck& trial, const Examined& plugin, CaseResult& result) {
  auto served = Served::start(served_plugin(trial, plugin));
  if (!served) return result.find(said_by_host(served.error()));
  const std::string when = "at the first connections";
  for (std::size_t index = 0; index < served->protocols(); ++index) {
    const auto& protocol = plugin.manifest.protocols[index];
    const bool connects = served->connect(index).has_value();
    const bool answered = !protocol.trial || answers(*served, plugin, index);
    if (judge_alive(*served, when, result)) return;
    if (!connects)
      return result.find(with_errors(*served, when + ", no handshake came to its end"));
    if (answered) continue;
    result.notes.push_back(with_errors(
        *served,
        "protocol " + protocol.name +
            " did not give the answer of its trial to a client with a certificate for localhost" +
            (protocol.mode == ServeMode::Descriptor ? ", which comes to serve()" : "")));
  }
}

} // namespace

void speak_tls(const PluginCheck& trial, const Examined& plugin, CaseResult& result) {
  auto secured = trial;
  secured.tls = PeerTls::Mutual;
  ask_once(secured, plugin, result);
  if (result.verdict != Verdict::Found) end_while_serving(secured, plugin, result);
  secured.tls = PeerTls::Anonymous; // the other kind of client, and a cheaper handshake
  if (result.verdict != Verdict::Found) mingle(secured, plugin, result);
  result.did = "two ends and " + std::to_string(trial.connections) + " connections under TLS";
}

} // namespace switchyard::host
