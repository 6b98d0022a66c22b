#pragma once

#include <host/plugin/refusal.hpp>
#include <host/swap/canary_terms.hpp>
#include <host/swap/judgement.hpp>
#include <host/swap/surroundings.hpp>

#include <boost/json/object.hpp>

#include <cstdint>

namespace switchyard::host {

class Generations;
class Instance;

/// What has become of the connections of `generation` since it began.
[[nodiscard]] Account account_of(const Instance& generation);

/// The candidate of a plugin with a share of the new connections. Leases and registrations stay
/// with the generation that serves.
class Canary {
public:
  /// `plugin` outlives this.
  Canary(Generations& plugin, const CanaryTerms& terms) : plugin_{plugin}, terms_{terms} {}

  /// Whether the candidate of `plugin`, whose manifest is known, can be one.
  [[nodiscard]] static OrRefusal<void> possible(const Generations& plugin);

  [[nodiscard]] const CanaryTerms& terms() const noexcept { return terms_; }

  /// The candidate, which is active, gets its share from now on. Waits for nothing.
  void begin(const SwapSurroundings& around);

  /// What the candidate is compared with: the connections that the generation which serves has had
  /// since begin(), those that were open then among them, for they can fail too.
  [[nodiscard]] Account control() const;

  /// Adds what the two have taken and failed since begin() to a line of the swap's reply.
  void describe(boost::json::object& line) const;

private:
  Generations& plugin_;
  const CanaryTerms terms_;
  Account before_;         ///< of the generation that serves, at begin()
  std::uint64_t open_ = 0; ///< the same
};

} // namespace switchyard::host
