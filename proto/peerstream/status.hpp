#pragma once

#include <consul/status.pb.h>

#include <cstdint>
#include <string>
#include <string_view>

namespace switchyard::peerstream {

/// How a call ends, or what is wrong with a resource: a google.rpc.Status, details among it.
using Status = hashicorp::consul::internal::status::Status;

// Codes of gRPC.
inline constexpr std::int32_t kOk = 0;
inline constexpr std::int32_t kUnknown = 2;
inline constexpr std::int32_t kInvalidArgument = 3;
inline constexpr std::int32_t kPermissionDenied = 7;
inline constexpr std::int32_t kResourceExhausted = 8;
inline constexpr std::int32_t kFailedPrecondition = 9;
inline constexpr std::int32_t kAborted = 10;
inline constexpr std::int32_t kInternal = 13;
inline constexpr std::int32_t kUnavailable = 14;

[[nodiscard]] Status make_status(std::int32_t code, std::string message);

/// What a server answers that does not lead: `leader` is the address of the one that does, as far
/// as it is known.
[[nodiscard]] Status not_leading(std::string message, const std::string& leader);

/// What ends a stream that can go on in another one at once, as after a swap. It has the code of
/// not_leading(), the only one after which Consul dials again without a pause of seconds.
[[nodiscard]] Status leaving();

} // namespace switchyard::peerstream
