#pragma once

#include <plugins/catalog/query/watches.hpp>
#include <plugins/catalog/store/while_open.hpp>
#include <proto/consul/health.hpp>
#include <proto/consul/query.hpp>

#include <consul/subscribe.pb.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace switchyard::catalog {

/// The health of a service in one state, the same for all its subscribers.
struct Health {
  using Instance = std::pair<std::string, std::string>; ///< its node and its id

  /// By what a change is known. Every change raises the first, except that a check goes.
  struct Mark {
    std::uint64_t newest = 0; ///< index of node, service and checks
    std::size_t checks = 0;

    friend bool operator==(const Mark&, const Mark&) = default;
  };

  using Marks = std::map<Instance, Mark>;

  std::uint64_t read_at = 0; ///< the index of the state
  std::uint64_t index = 0;   ///< that of the service, at least 1
  Interest interest;
  std::vector<consul::CheckServiceNode> instances;
  std::shared_ptr<const Marks> marks;
};

/// What a subscriber has of the health of a service. Of each instance it keeps no more than its
/// mark. One thread at a time.
class HealthView {
public:
  using Events = std::vector<subscribe::Event>;

  /// `name`, of a service; `peer` from which it was imported, empty when it is local; `connect`: of
  /// those that speak Connect for it. `index`: of the subscriber's last event before, 0 without
  /// one.
  HealthView(std::string name, std::string peer, bool connect, std::uint64_t index);

  /// The same of all views that read() the same.
  [[nodiscard]] std::string question() const;

  [[nodiscard]] Health read(const WhileOpen& state) const;

  /// The events that bring the subscriber to `health`, which is no older than the last; none when
  /// it has that.
  [[nodiscard]] Events advance(const Health& health);

private:
  [[nodiscard]] Events snapshot(const Health& health) const;
  [[nodiscard]] Events changes(const Health& health) const;

  consul::ServiceSpecificRequest request_;
  std::uint64_t index_;
  std::shared_ptr<const Health::Marks> marks_; ///< null until it has begun
};

} // namespace switchyard::catalog
