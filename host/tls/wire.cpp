#include <host/tls/wire.hpp>

#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <memory>
#include <new>
#include <span>

namespace switchyard::host {
namespace {

using Buffer = std::array<char, 16'384>;

struct Wire {
  int socket = -1;
  bool ended = false; ///< by the peer
  std::unique_ptr<Buffer> buffer{};
  std::span<const char> ahead{}; ///< of `buffer`, which is null when this is empty
};

Wire& wire_of(BIO* bio) {
  return *static_cast<Wire*>(BIO_get_data(bio));
}

/// False when nothing has come: `ended` or errno says why.
bool receive(Wire& wire) {
  std::unique_ptr<Buffer> buffer{new (std::nothrow) Buffer}; // not zeroed
  if (buffer == nullptr) return false;
  const auto count = ::recv(wire.socket, buffer->data(), buffer->size(), MSG_DONTWAIT);
  wire.ended = count == 0;
  if (count <= 0) return false;
  wire.ahead = {buffer->data(), static_cast<std::size_t>(count)};
  wire.buffer = std::move(buffer);
  return true;
}

int read_wire(BIO* bio, char* into, std::size_t capacity, std::size_t* count) {
  auto& wire = wire_of(bio);
  BIO_clear_retry_flags(bio);
  errno = 0;
  if (wire.ahead.empty() && !receive(wire)) {
    if (errno == EAGAIN) BIO_set_retry_read(bio);
    return 0;
  }
  *count = std::min(capacity, wire.ahead.size());
  std::memcpy(into, wire.ahead.data(), *count); // ranges::copy of libstdc++ 12 goes byte by byte
  wire.ahead = wire.ahead.subspan(*count);
  if (wire.ahead.empty()) wire.buffer.reset();
  return 1;
}

int write_wire(BIO* bio, const char* bytes, std::size_t size, std::size_t* count) {
  BIO_clear_retry_flags(bio);
  const auto sent = ::send(wire_of(bio).socket, bytes, size, MSG_DONTWAIT | MSG_NOSIGNAL);
  if (sent < 0) {
    if (errno == EAGAIN) BIO_set_retry_write(bio);
    return 0;
  }
  *count = static_cast<std::size_t>(sent);
  return 1;
}

long control_wire(BIO* bio, int command, long, void* argument) {
  auto& wire = wire_of(bio);
  switch (command) {
  case BIO_C_SET_FD: wire = {.socket = *static_cast<const int*>(argument)}; return 1;
  case BIO_CTRL_PENDING: return std::ssize(wire.ahead);
  case BIO_CTRL_EOF: return wire.ended ? 1 : 0;
  case BIO_CTRL_FLUSH: return 1;
  default: return 0;
  }
}

int destroy_wire(BIO* bio) {
  const std::unique_ptr<Wire> wire{static_cast<Wire*>(BIO_get_data(bio))};
  return 1;
}

const BIO_METHOD* new_method() {
  BIO_METHOD* const method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "wire");
  if (method == nullptr) return nullptr;
  BIO_meth_set_read_ex(method, &read_wire);
  BIO_meth_set_write_ex(method, &write_wire);
  BIO_meth_set_ctrl(method, &control_wire);
  BIO_meth_set_destroy(method, &destroy_wire);
  return method;
}

} // namespace

BIO* new_wire(int socket) noexcept {
  static const BIO_METHOD* const method = new_method();
  std::unique_ptr<Wire> wire{new (std::nothrow) Wire{.socket = socket}};
  BIO* const bio = method != nullptr && wire != nullptr ? BIO_new(method) : nullptr;
  if (bio != nullptr) BIO_set_data(bio, wire.release());
  return bio;
}

} // namespace switchyard::host
