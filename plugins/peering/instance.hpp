#pragma once

#include <switchyard/catalog/state.hpp>
#include <switchyard/plugin.hpp>

#include <plugins/peering/identity.hpp>
#include <plugins/peering/management.hpp>
#include <plugins/peering/services.hpp>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <future>
#include <optional>
#include <string_view>
#include <vector>

namespace switchyard::peering {

/// One generation of the plugin. Entered as Plugin<Instance> says.
class Instance final {
public:
  Instance(Host host, std::string_view config);
  Instance(const Instance&) = delete;
  Instance& operator=(const Instance&) = delete;

  static void check_config(std::string_view config) { static_cast<void>(parse_config(config)); }

  void activate();

  /// Streams end, and are opened again at, or by, the next version.
  void quiesce(const StateSink&) { leave(); }

  void take_over(const State&);

  /// Streams end, or grpc would wait for those that were dialled.
  void drain(std::chrono::nanoseconds, DrainDone done) {
    leave();
    done();
  }

  void stop();

  [[nodiscard]] static const void* query(std::string_view id);

  /// Any thread.
  [[nodiscard]] Server& server() noexcept { return server_; }

  /// Any thread.
  [[nodiscard]] const Management& management() const noexcept { return management_; }

  /// As CatalogObserver tells.
  void changed(std::uint64_t index, bool leads);

private:
  void look_soon();
  void look_again_if_unread();
  void leave();
  [[nodiscard]] std::future<void> worker_has_come_round();

  Server server_;
  Sessions sessions_;
  const Management management_{server_, sessions_};
  Upkeep upkeep_;
  Identity identity_;
  std::vector<GrpcService> services_;
  std::atomic<bool> looks_ = false;
  bool looks_again_ = false; ///< the worker's
  /// From when there is a worker: calls come before that, and must not find that this server leads.
  std::optional<CatalogObserver<Instance>> observer_;
};

} // namespace switchyard::peering
