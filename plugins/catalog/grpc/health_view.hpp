#pragma once

#include <plugins/catalog/query/watches.hpp>
#include <plugins/catalog/store/while_open.hpp>
#include <proto/consul/health.hpp>
#include <proto/consul/query.hpp>

#include <consul/subscribe.pb.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace switchyard::catalog {

/// What a subscriber has of the health of a service. Of each instance it keeps no more than by what
/// a change is known. One thread at a time.
class HealthView {
public:
  using Events = std::vector<subscribe::Event>;

  /// `name`, of a service; `peer` from which it was imported, empty when it is local; `connect`: of
  /// those that speak Connect for it. `index`: of the subscriber's last event before, 0 without
  /// one.
  HealthView(std::string name, std::string peer, bool connect, std::uint64_t index);

  /// The events that bring the subscriber to `state`; none when it has that. `interest` gets what
  /// changes with them.
  [[nodiscard]] Events advance(const WhileOpen& state, Interest& interest);

private:
  using Instance = std::pair<std::string, std::string>; ///< its node and its id

  /// Every change raises the first, except that a check goes.
  struct Mark {
    std::uint64_t newest = 0; ///< index of node, service and checks
    std::size_t checks = 0;

    friend bool operator==(const Mark&, const Mark&) = default;
  };

  using Marks = std::map<Instance, Mark>;

  [[nodiscard]] static Mark mark_of(const consul::CheckServiceNode& instance);
  [[nodiscard]] Events snapshot(const std::vector<consul::CheckServiceNode>& instances) const;
  [[nodiscard]] Events
  changes(const std::vector<consul::CheckServiceNode>& instances, const Marks& marks) const;

  consul::ServiceSpecificRequest request_;
  std::uint64_t index_;
  bool begun_ = false;
  Marks marks_;
};

} // namespace switchyard::catalog
