#include <host/services/certificates.hpp>
#include <host/services/failure.hpp>
#include <host/services/instance_services.hpp>
#include <host/tls/server_names.hpp>

#include <algorithm>
#include <array>

namespace switchyard::host {
namespace {

/// The host hears this much later at most that a connection has ended which it handed out as a
/// descriptor.
constexpr std::chrono::milliseconds kHearsayMargin{50};

void write_log(const sy_host* host, sy_log_level level, sy_string line) noexcept {
  const auto& services = InstanceServices::of(host);
  if (!services.shared.log.enabled(level)) return;

  // One line stays one line, whatever a peer has made the plugin say.
  std::array<char, kLogLineMax> clean;
  const auto size = std::min(line.size, clean.size());
  std::transform(line.data, line.data + size, clean.begin(), [](char c) {
    return static_cast<unsigned char>(c) < 0x20 || c == 0x7f ? ' ' : c;
  });
  const auto& log = services.shared.log;
  const auto& write = log.write_own ? log.write_own : log.write;
  write(services.plugin, std::min(level, SY_LOG_ERROR), {clean.data(), size});
}

std::uint32_t log_enabled(const sy_host* host, sy_log_level level) noexcept {
  return InstanceServices::of(host).shared.log.enabled(level) ? 1 : 0;
}

const void* service(const sy_host* host, const char* id) noexcept {
  const auto& services = InstanceServices::of(host);
  const auto& loops = services.loops;
  const std::string_view wanted{id};
  if (wanted == SY_LOOPS) return loops.loops;
  if (wanted == SY_DIAL) return loops.dial;
  if (wanted == SY_SUCCESSION) return loops.succession;
  if (wanted == SY_THREADS) return &threads_table();
  if (wanted == SY_METRICS) return &metrics_table();
  if (wanted == SY_INTERFACES) return &interfaces_table();
  if (wanted == SY_JOURNAL) return &journal_table();
  if (wanted == SY_TLS && services.shared.server_names != nullptr) return &certificates_table();
  return nullptr;
}

void count(std::string& text, std::uint64_t number, std::string_view what) {
  if (number == 0) return;
  if (!text.empty()) text += ", ";
  text += std::to_string(number) + ' ';
  text += what;
  if (number != 1) text += 's';
}

} // namespace

InstanceServices::InstanceServices(
    Services& shared_,
    const LoopServices& loop_services,
    std::string plugin_,
    std::vector<std::string> required_)
    : shared{shared_},
      loops{loop_services},
      plugin{std::move(plugin_)},
      required{std::move(required_)},
      host{
          .struct_size = sizeof(sy_host),
          .reserved = 0,
          .host_data = this,
          .log = write_log,
          .log_enabled = log_enabled,
          .service = service} {}

InstanceServices::~InstanceServices() {
  shared.journal.forget(this);
  shared.metrics.withdraw(this);
  if (shared.server_names != nullptr) shared.server_names->remove_all(this);
}

bool InstanceServices::connection_opened() noexcept {
  if (!own_opened()) return false;
  taken.fetch_add(1, std::memory_order_relaxed);
  return true;
}

bool InstanceServices::own_opened() noexcept {
  // Raised before the look at `draining`, and drain sets that before it looks at the count: one of
  // the two sees the other.
  connections.fetch_add(1);
  if (!draining) return true;
  connection_closed();
  return false;
}

void InstanceServices::cancel_dials() noexcept {
  // A dial is counted before the look at `draining`: one that is not seen here is refused.
  if (dials != 0 && loops.cancel_dials != nullptr) loops.cancel_dials(*this);
}

std::string InstanceServices::close_forgotten() {
  const auto deadline = std::chrono::steady_clock::now() + kHearsayMargin;
  std::unique_lock lock{shared.ends.mutex};
  shared.ends.wait_until(lock, deadline, [&] { return connections == 0; });
  lock.unlock();
  const auto open = connections.load();
  if (open == 0) return {};
  shared.leaked_connections += open;
  if (loops.close_connections != nullptr) loops.close_connections(*this);
  return "left " + std::to_string(open) +
         (open == 1 ? " connection open, which was closed"
                    : " connections open, which were closed");
}

bool InstanceServices::loops_left(std::chrono::steady_clock::time_point deadline) {
  if (loops.begin_turns != nullptr) loops.begin_turns(*this);
  std::unique_lock lock{shared.ends.mutex};
  return shared.ends.wait_until(lock, deadline, [&] { return turns == 0; });
}

void InstanceServices::free_connections() noexcept {
  if (loops.free_connections != nullptr) loops.free_connections(*this);
}

void InstanceServices::sever_connections() noexcept {
  if (loops.sever_connections != nullptr) loops.sever_connections(*this);
}

void InstanceServices::end_handing_over() noexcept {
  quiesced = false; // first: what is refused for it must be held
  handing_over = false;
  if (loops.give_held != nullptr) loops.give_held(*this);
}

bool InstanceServices::dials_ended(std::chrono::steady_clock::time_point deadline) {
  std::unique_lock lock{shared.ends.mutex};
  return shared.ends.wait_until(lock, deadline, [&] { return dials == 0; });
}

std::string InstanceServices::stopped(std::chrono::steady_clock::time_point deadline) {
  std::string forgotten;
  // One may be in its last call. And while it can, a periodic one starts again, and so is counted.
  if (timers != 0 && loops_left(deadline)) {
    const auto running = timers.load();
    count(forgotten, running, "timer");
    shared.leaked_timers += running;
  }
  phase = ServicePhase::Stopped;
  return forgotten.empty() ? forgotten : "left " + forgotten + " running after stop()";
}

void InstanceServices::give_up() {
  draining = true;
  phase = ServicePhase::Stopped;
  shared.metrics.disregard_gauges(this); // it does not hear that its connections end
  if (shared.server_names != nullptr) shared.server_names->remove_all(this);
}

std::string InstanceServices::callbacks_left(std::chrono::steady_clock::time_point deadline) {
  std::unique_lock lock{shared.ends.mutex};
  shared.ends.wait_until(lock, deadline, [&] { return timers == 0 && posts == 0; });
  std::string left;
  count(left, timers, "timer");
  count(left, posts, "post");
  return left;
}

sy_status InstanceServices::may_use(std::string_view id, sy_error* error) const noexcept {
  if (phase == ServicePhase::Stopped) return fail(error, SY_CANCELLED, "the plugin has stopped");
  if (std::ranges::find(required, id) != required.end()) return SY_OK;
  return fail(
      error,
      SY_NOT_FOUND,
      "the manifest does not require " + std::string{id} + ": name it under \"requires\"");
}

std::string InstanceServices::leftovers(std::chrono::steady_clock::time_point deadline) {
  {
    std::unique_lock lock{shared.ends.mutex};
    shared.ends.wait_until(lock, deadline, [&] {
      return connections == 0 && dials == 0 && timers == 0 && posts == 0;
    });
  }
  std::string left;
  count(left, connections, "connection");
  count(left, dials, "dial");
  count(left, timers, "timer");
  count(left, posts, "post");
  count(left, threads.reap(deadline), "thread");
  count(left, shared.interfaces.leases_of(this), "lease");
  count(left, shared.journal.running(this), "call");
  if (left.empty()) shared.interfaces.close_all(this); // or what is left may still use them
  return left;
}

} // namespace switchyard::host
