#pragma once

#include <switchyard/connection.hpp>
#include <switchyard/host.hpp>
#include <switchyard/succession.h>

#include <cstdint>
#include <span>

namespace switchyard {

template <>
inline constexpr const char* kServiceId<sy_succession> = SY_SUCCESSION;

/// Passes connections from one generation of a plugin to the next, as sy_succession says. Under a
/// host without that service no connection has an heir. Two pointers: copy it.
class Succession {
public:
  /// Of a plugin that passes nothing on.
  Succession() = default;

  /// In init. `heir` lives as long as the instance and has
  ///
  ///     sy_status inherit(std::uint32_t protocol, Connection&, std::span<const std::byte> state);
  ///
  /// which moves the connection out of there to take it. What escapes it is not logged: wrap its
  /// body in logged_at_boundary. Throws Failure.
  template <class Heir>
  Succession(const Host& host, std::uint32_t format, Heir& heir)
      : host_{host.get()}, api_{host.find<sy_succession>()} {
    if (api_ == nullptr) return;
    const auto status = api_->join(host_, format, &inherit<Heir>, &heir);
    if (status != SY_OK) throw Failure{status, "a succession is joined in init"};
  }

  /// [loop] of the connection
  [[nodiscard]] bool has_heir(sy_connection* connection) const noexcept {
    return api_ != nullptr && api_->has_heir(host_, connection) != 0;
  }

  /// SY_OK: `connection` is gone. [loop] of the connection
  [[nodiscard]] sy_status
  pass_on(sy_connection* connection, std::span<const std::byte> state) const noexcept {
    return api_ == nullptr ? SY_NOT_FOUND : api_->pass_on(host_, connection, to_c(state));
  }

private:
  template <class Heir>
  static sy_status
  inherit(void* heir, std::uint32_t protocol, sy_connection* connection, sy_bytes state) noexcept {
    Connection offered{connection};
    const auto status = at_boundary(
        [&] { return static_cast<Heir*>(heir)->inherit(protocol, offered, view(state)); });
    if (offered.release() == nullptr) return SY_OK; // taken, whatever was thrown since
    return status == SY_OK ? SY_INTERNAL : status;
  }

  const sy_host* host_ = nullptr;
  const sy_succession* api_ = nullptr;
};

} // namespace switchyard
