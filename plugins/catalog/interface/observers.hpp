#pragma once

#include <switchyard/catalog/state.h>
#include <switchyard/workers.hpp>

#include <plugins/catalog/query/watches.hpp>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace switchyard::catalog {

/// The plugins that are told of changes, as sy_catalog_observer says. bind, unbind and exchange:
/// control, as Registrar asks for them; else any thread.
class Observers {
public:
  /// The index of the state now; nothing while it is not open.
  using Index = std::function<std::optional<std::uint64_t>()>;

  /// `watches` and `workers` outlive this.
  Observers(const Host& host, Watches& watches, Workers& workers, Index index)
      : journal_{host.require<sy_journal>()},
        watches_{watches},
        workers_{workers},
        index_{std::move(index)} {}

  void bind(std::string_view key, const sy_catalog_observer& entry, sy_registration* registration);
  void unbind(sy_registration* registration);
  void exchange(std::span<sy_registration* const> gone, std::span<const sy_binding> come);

  /// Whether this server leads, with everything in its state that was committed before.
  void lead(bool leads);

  /// Tells every one as of a change.
  void wake_all();

  /// The key of the one that has not returned for `limit` from being told.
  [[nodiscard]] std::optional<std::string> hanging(std::chrono::nanoseconds limit);

private:
  struct Observer;
  using Shared = std::shared_ptr<Observer>;
  using Bound = std::map<std::string, Shared, std::less<>>;

  [[nodiscard]] static Shared
  made(std::string_view key, const sy_catalog_observer& entry, sy_registration* registration);
  void remove(sy_registration* registration);
  void wake(const Shared& observer);
  void tell(const Shared& observer);
  void note_told(Shared observer);

  const sy_journal& journal_;
  Watches& watches_;
  Workers& workers_;
  const Index index_;
  std::atomic<bool> leads_ = false;
  std::mutex mutex_;
  Bound bound_; ///< by key
  Shared told_; ///< who has the thread now, and since when
  Workers::Clock::time_point told_since_;
};

} // namespace switchyard::catalog
