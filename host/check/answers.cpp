#include <host/check/answers.hpp>
#include <host/check/peer.hpp>

#include <chrono>
#include <optional>
#include <poll.h>

namespace switchyard::host {

bool answers(const Served& served, const Examined& plugin, std::size_t protocol) {
  const auto& promised = plugin.manifest.protocols[protocol].trial;
  auto peer = promised ? served.connect(protocol) : std::nullopt;
  if (!peer) return false;
  peer->say(promised->send);
  return peer->hears(promised->answer);
}

std::size_t answering(const Served& served, const Examined& plugin) {
  std::size_t count = 0;
  for (std::size_t protocol = 0; protocol < served.protocols(); ++protocol) {
    if (answers(served, plugin, protocol)) ++count;
  }
  return count;
}

bool answers_again(const Served& served, const Examined& plugin, std::size_t count) {
  using Clock = std::chrono::steady_clock;
  const auto deadline = Clock::now() + std::chrono::seconds{10};
  while (answering(served, plugin) < count) {
    if (Clock::now() > deadline) return false;
    static_cast<void>(::poll(nullptr, 0, 50));
  }
  return true;
}

} // namespace switchyard::host
