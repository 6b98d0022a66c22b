#pragma once

#include <switchyard/grpc/status.h>

#include <string_view>

namespace switchyard::grpc {

/// True for keys that are gRPC's or HTTP's own: services neither see nor send them.
[[nodiscard]] bool is_reserved(std::string_view key) noexcept;

/// True when a service may send `entry`. gRPC ends the process over one that it cannot send.
/// Source: gRPC's PROTOCOL-HTTP2.md, "Custom-Metadata".
[[nodiscard]] bool is_legal(const sy_grpc_metadata_entry& entry) noexcept;

/// As much of a status message as leaves room for the other trailers: a client of gRPC's C core
/// takes 8 KiB of them, and ends its connection with all calls at more. Source: PROTOCOL-HTTP2.md,
/// "Percent-Encoded".
[[nodiscard]] std::string_view shortened(std::string_view message) noexcept;

} // namespace switchyard::grpc
