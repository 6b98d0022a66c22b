#include <host/check/peer.hpp>

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/time.h>

#include <chrono>
#include <poll.h>
#include <string>

namespace switchyard::host {

std::optional<Peer> Peer::connect(std::uint16_t port) {
  FileDescriptor socket{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  if (!socket.open()) return std::nullopt;
  const timeval limit{5, 0}; // bounds connect(2), too: socket(7)
  ::setsockopt(socket.get(), SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(port);
  if (::connect(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
    return std::nullopt;
  return Peer{std::move(socket)};
}

void Peer::say(std::string_view bytes) const {
  // What is not taken is not said: the other side may have closed, or reads nothing.
  static_cast<void>(::send(socket_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT));
}

bool Peer::hears(std::string_view bytes) const {
  using namespace std::chrono_literals;
  const auto deadline = std::chrono::steady_clock::now() + 5s;
  std::string heard(std::size_t{64} * 1024, '\0');
  for (std::size_t size = 0; std::string_view{heard.data(), size}.find(bytes) == heard.npos;) {
    const auto left = (deadline - std::chrono::steady_clock::now()) / 1ms;
    pollfd readable{socket_.get(), POLLIN, 0};
    if (left <= 0 || ::poll(&readable, 1, static_cast<int>(left)) != 1) return false;
    const auto got = ::recv(socket_.get(), heard.data() + size, heard.size() - size, 0);
    if (got <= 0) return false;
    size += static_cast<std::size_t>(got);
  }
  return true;
}

void Peer::shut_write() const {
  ::shutdown(socket_.get(), SHUT_WR);
}

void Peer::reset() {
  const linger at_once{1, 0};
  ::setsockopt(socket_.get(), SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
  socket_ = FileDescriptor{};
}

} // namespace switchyard::host
