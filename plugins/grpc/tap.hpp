#pragma once

#include <switchyard/connection.h>

#include <cstddef>
#include <functional>
#include <span>
#include <utility>

namespace switchyard::grpc {

/// A connection for the pump (switchyard/pump.h), whose bytes somebody sees as they are read. It
/// has the functions that the pump calls, and no other; it outlives the pump. [loop]
class Tap : public sy_connection {
public:
  /// False: the bytes go nowhere, and the connection is as one that has broken.
  using See = std::function<bool(std::span<const std::byte> bytes)>;

  Tap(sy_connection* tapped, See see)
      : sy_connection{&kApi}, tapped_{tapped}, see_{std::move(see)} {}

  Tap(const Tap&) = delete;
  Tap& operator=(const Tap&) = delete;

private:
  static const sy_connection_api kApi;

  /// `Function` of the connection behind it.
  template <auto Function, class... Arguments>
  static auto pass_on(sy_connection* self, Arguments... arguments) {
    auto* const tapped = static_cast<Tap*>(self)->tapped_;
    return (tapped->api->*Function)(tapped, arguments...);
  }

  static sy_status try_read(sy_connection* self, void* into, std::size_t room, std::size_t* read) {
    const auto status = pass_on<&sy_connection_api::try_read>(self, into, room, read);
    if (status != SY_OK) return status;
    const auto& see = static_cast<Tap*>(self)->see_;
    return see({static_cast<const std::byte*>(into), *read}) ? SY_OK : SY_CLOSED;
  }

  sy_connection* const tapped_;
  const See see_;
};

inline const sy_connection_api Tap::kApi = {
    .struct_size = sizeof(sy_connection_api),
    .reserved = 0,
    .try_read = &try_read,
    .wait_readable = &pass_on<&sy_connection_api::wait_readable, sy_io_done, void*>,
    .read_some = nullptr,
    .try_write =
        &pass_on<&sy_connection_api::try_write, const sy_bytes*, std::size_t, std::size_t*>,
    .write = &pass_on<&sy_connection_api::write, const sy_bytes*, std::size_t, sy_io_done, void*>,
    .shutdown_write = &pass_on<&sy_connection_api::shutdown_write>,
    .cancel = nullptr,
    .close = &pass_on<&sy_connection_api::close, sy_close_reason>,
    .describe = nullptr,
    .detach = nullptr};

} // namespace switchyard::grpc
