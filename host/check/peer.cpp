#include <host/check/peer.hpp>

#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/time.h>

#include <poll.h>
#include <string>

namespace switchyard::host {

using namespace std::chrono_literals;

namespace {

using Step = TlsSession::Step;

constexpr auto kWaitLimit = 5s;

} // namespace

std::optional<Peer> Peer::connect(std::uint16_t port, ssl_ctx_st* tls) {
  FileDescriptor socket{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  if (!socket.open()) return std::nullopt;
  const timeval limit{kWaitLimit.count(), 0}; // bounds connect(2), too: socket(7)
  ::setsockopt(socket.get(), SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(port);
  if (::connect(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
    return std::nullopt;
  Peer peer{std::move(socket)};
  if (tls != nullptr && !peer.shake_hands(tls)) return std::nullopt;
  return peer;
}

bool Peer::shake_hands(ssl_ctx_st* context) {
  const int on = 1; // or what is said next waits behind the last flight
  ::setsockopt(socket_.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  tls_.emplace(context, socket_.get(), TlsSession::Role::Client);
  const auto deadline = Clock::now() + kWaitLimit;
  auto step = tls_->handshake();
  while (step == Step::WantRead && readable(deadline))
    step = tls_->handshake();
  return step == Step::Done;
}

bool Peer::readable(Clock::time_point deadline) const {
  const auto left = (deadline - Clock::now()) / 1ms;
  pollfd wanted{socket_.get(), POLLIN, 0};
  return left > 0 && ::poll(&wanted, 1, static_cast<int>(left)) == 1;
}

// What is not taken is not said: the other side may have closed, or reads nothing.
void Peer::say(std::string_view bytes) {
  if (!tls_) {
    ::send(socket_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
    return;
  }
  std::size_t written = 0;
  while (!bytes.empty() && tls_->write(bytes.data(), bytes.size(), written) == Step::Done)
    bytes.remove_prefix(written);
}

std::size_t Peer::receive(char* buffer, std::size_t capacity, Clock::time_point deadline) {
  if (!tls_) {
    const auto got = readable(deadline) ? ::recv(socket_.get(), buffer, capacity, 0) : 0;
    return got > 0 ? static_cast<std::size_t>(got) : 0;
  }
  std::size_t got = 0;
  while (tls_->read(buffer, capacity, got) == Step::WantRead &&
         (tls_->has_pending() || readable(deadline))) {
  }
  return got;
}

bool Peer::hears(std::string_view bytes) {
  const auto deadline = Clock::now() + kWaitLimit;
  std::string heard(std::size_t{64} * 1024, '\0');
  for (std::size_t size = 0; std::string_view{heard.data(), size}.find(bytes) == heard.npos;) {
    if (size == heard.size()) return false;
    const auto got = receive(heard.data() + size, heard.size() - size, deadline);
    if (got == 0) return false;
    size += got;
  }
  return true;
}

void Peer::shut_write() {
  if (tls_) tls_->say_goodbye();
  ::shutdown(socket_.get(), SHUT_WR);
}

void Peer::reset() {
  const linger at_once{1, 0};
  ::setsockopt(socket_.get(), SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
  tls_.reset();
  socket_ = FileDescriptor{};
}

} // namespace switchyard::host
