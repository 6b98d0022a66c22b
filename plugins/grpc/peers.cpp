#include <switchyard/bytes.hpp>

#include <plugins/grpc/peers.hpp>

#include <algorithm>
#include <cctype>
#include <charconv>

namespace switchyard::grpc {

bool is_peering_name(std::string_view server_name) {
  std::string folded{server_name};
  std::ranges::transform(folded, folded.begin(), [](unsigned char c) { return std::tolower(c); });
  return folded.starts_with("server.") && folded.find(".peering.") != folded.npos;
}

std::optional<int> descriptor_in(std::string_view uri) noexcept {
  constexpr std::string_view kScheme = "fd:";
  if (!uri.starts_with(kScheme)) return std::nullopt;
  int descriptor = 0;
  const auto* const end = uri.data() + uri.size();
  const auto [rest, error] = std::from_chars(uri.data() + kScheme.size(), end, descriptor);
  if (error != std::errc{} || rest != end || descriptor < 0) return std::nullopt;
  return descriptor;
}

std::shared_ptr<const Peer> Peers::add(
    int descriptor, const sy_connection_info& info, std::optional<std::chrono::nanoseconds> aged) {
  auto peer = std::make_shared<Peer>();
  peer->remote = info.remote;
  peer->server_name = view(info.server_name);
  peer->peer_names = view(info.peer_names);
  peer->tls = info.tls != 0;
  peer->known = true;
  peer->aged = aged;
  peer->peering = is_peering_name(peer->server_name);
  auto& shard = this->shard(descriptor);
  const std::lock_guard lock{shard.mutex};
  shard.peers.insert_or_assign(descriptor, peer);
  return peer;
}

void Peers::forget(int descriptor, const Peer& added) {
  auto& shard = this->shard(descriptor);
  const std::lock_guard lock{shard.mutex};
  const auto found = shard.peers.find(descriptor);
  if (found != shard.peers.end() && found->second.get() == &added) shard.peers.erase(found);
}

std::shared_ptr<const Peer> Peers::find(std::string_view uri) const {
  const auto descriptor = descriptor_in(uri);
  if (!descriptor) return std::make_shared<const Peer>();
  auto& shard = this->shard(*descriptor);
  const std::lock_guard lock{shard.mutex};
  const auto found = shard.peers.find(*descriptor);
  return found == shard.peers.end() ? std::make_shared<const Peer>() : found->second;
}

} // namespace switchyard::grpc
