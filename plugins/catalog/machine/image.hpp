#pragma once

#include <plugins/catalog/store/store.hpp>

#include <cstdint>
#include <functional>
#include <span>

namespace switchyard::catalog {

// A whole state as a stream, in Consul's form: what raft's snapshots and archives hold.

/// Writes the state in pieces of some ten KiB. Throws what `sink` throws, and Failure.
void write_image(
    const Snapshot& state, const std::function<void(std::span<const std::byte>)>& sink);

/// Gives the next bytes, none at the end.
using ImageSource = std::function<std::span<const std::byte>()>;

/// Reads one that stands for all commands up to `index` into `store`, which is empty. Throws
/// Failure when it is none or ends early, and what `source` throws.
void read_image(Store& store, std::uint64_t index, const ImageSource& source);

/// Whether it has peerings, imports or exports, which no Consul 1.8 can take. Throws as
/// read_image().
[[nodiscard]] bool knows_of_peers(const ImageSource& source);

} // namespace switchyard::catalog
