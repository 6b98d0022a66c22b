#pragma once

#include <cstddef>
#include <span>

namespace switchyard::host {

/// Deletes every key of thread-specific data (pthread_key_create) whose destructor lies in `code`,
/// which has been unmapped: the end of a thread would jump there, and a process has 1024 keys.
/// What threads have under them is not freed. Nothing where the C library does not show its keys.
void delete_thread_keys(std::span<const std::byte> code) noexcept;

} // namespace switchyard::host
