#pragma once

#include <sys/types.h>

#include <cstdint>
#include <string>

namespace switchyard::host {

/// Has this process, and each one that it starts and that calls inherit_heap_gauge(), answer
/// read_heap_gauge() on a socket in `directory`. Before there are threads. One that gets no socket
/// or thread for it goes on without.
void offer_heap_gauges(const std::string& directory);

/// Does nothing unless a server under trial has started this process.
void inherit_heap_gauge();

/// Bytes that `process` has from malloc() and has not freed; 0 when it does not answer. Only the
/// process itself can tell: its resident pages also grow when a freed block is handed out again at
/// another address, and fall whenever the heap is trimmed.
[[nodiscard]] std::uint64_t read_heap_gauge(const std::string& directory, pid_t process);

} // namespace switchyard::host
