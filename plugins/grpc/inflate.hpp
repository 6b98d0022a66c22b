#pragma once

#include <plugins/grpc/message.hpp>

#include <boost/system/result.hpp>
#include <grpc/status.h>

#include <cstddef>

namespace switchyard::grpc {

/// An empty one never is, whatever it says.
[[nodiscard]] inline bool is_compressed(const grpc_byte_buffer& message) noexcept {
  const auto& raw = message.data.raw;
  return raw.compression != GRPC_COMPRESS_NONE && raw.slice_buffer.length != 0;
}

/// A message as it was before its sender compressed it (gzip, deflate). RESOURCE_EXHAUSTED: it has
/// more than `most` bytes, of which no more are ever held; INTERNAL: it is damaged. `made` is
/// told how many bytes have come of it, either way.
[[nodiscard]] boost::system::result<Message, grpc_status_code>
inflate(const grpc_byte_buffer& message, std::size_t most, std::size_t& made);

} // namespace switchyard::grpc
