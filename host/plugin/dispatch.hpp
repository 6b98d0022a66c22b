#pragma once

#include <host/route/routes.hpp>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <forward_list>
#include <vector>

namespace switchyard::host {

class Instance;

/// Who gets a connection.
struct Destination {
  const Instance& generation;
  std::uint32_t protocol; ///< position in its manifest
};

/// A generation that gets a share of the new connections of the one that serves.
struct Diversion {
  Diversion(std::size_t of, const Instance& to, std::uint32_t percent);

  const std::size_t plugin; ///< as Route::plugin
  const Instance& canary;
  const std::uint32_t share; ///< of a hundred
  /// Connections that it could have got, for each protocol of its manifest.
  mutable std::vector<std::atomic<std::uint64_t>> offered;
};

/// Where connections go: what a loop looks up. Immutable; a swap makes another one. The
/// instances live until no loop goes by it any more.
struct Dispatch {
  RouteTable routes;
  std::vector<const Instance*> plugins;    ///< Route::plugin is a position in it
  std::forward_list<Diversion> diversions; ///< empty but during a canary

  /// Of the next connection that comes by `route`, one of `routes`. A canary gets the first one of
  /// each protocol that it has too, and from then on its share, evenly spread. Any thread.
  [[nodiscard]] Destination next(const Route& route) const noexcept;
};

} // namespace switchyard::host
