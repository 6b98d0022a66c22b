#pragma once

#include <switchyard/plugin.hpp>
#include <switchyard/workers.hpp>

#include <plugins/catalog/archive/connections.hpp>
#include <plugins/catalog/endpoints/endpoints.hpp>
#include <plugins/catalog/grpc/services.hpp>
#include <plugins/catalog/grpc/streams.hpp>
#include <plugins/catalog/interface/foreign_reads.hpp>
#include <plugins/catalog/server.hpp>

#include <chrono>
#include <cstdint>
#include <span>
#include <string_view>

namespace switchyard::catalog {

/// One generation of the plugin. Entered as Plugin<Instance> says.
class Instance final {
public:
  Instance(Host host, std::string_view config);
  Instance(const Instance&) = delete;
  Instance& operator=(const Instance&) = delete;

  static void check_config(std::string_view config) { static_cast<void>(parse_config(config)); }

  void activate();

  /// Fails from when a read has met damage in the state, and while an observer hangs.
  void health();

  [[nodiscard]] sy_status serve(std::uint32_t, Connection& offered) {
    return archives_.serve(offered);
  }

  void drain(std::chrono::nanoseconds deadline, DrainDone done);

  void abort_all() { archives_.end_all(); }

  void stop();

  /// The directory is the state: the next version opens it once this one has closed it.
  void quiesce(const StateSink&);

  void take_over(const State& state);

  [[nodiscard]] const void* query(std::string_view id);

  // What Registrar<Instance> asks for.
  using Entry = sy_catalog_observer;
  static constexpr std::string_view kEntryName = "sy_catalog_observer";

  void bind(std::string_view key, const Entry& observer, sy_registration* registration) {
    server_.observers().bind(key, observer, registration);
  }

  void unbind(sy_registration* registration) { server_.observers().unbind(registration); }

  void exchange(std::span<sy_registration* const> gone, std::span<const sy_binding> come) {
    server_.observers().exchange(gone, come);
  }

  [[nodiscard]] Server& server() noexcept { return server_; }

  [[nodiscard]] ForeignReads& foreign_reads() noexcept { return foreign_reads_; }

private:
  [[nodiscard]] std::string damage() const; ///< that a read has met; empty: none
  [[nodiscard]] std::vector<std::byte> handed_over();
  void try_disk();
  void shut_others_out();

  ForeignReads foreign_reads_;
  Server server_;
  Endpoints endpoints_;
  ArchiveConnections archives_;
  Streams streams_;
  const GrpcService dataplane_;
  const GrpcService name_service_;
  const GrpcService server_discovery_;
  const GrpcService subscription_;
  Workers disk_trial_; ///< its thread ends with a trial that ends in time
};

} // namespace switchyard::catalog
