#include <plugins/peering/commands.hpp>
#include <plugins/peering/instance.hpp>

#include <future>
#include <memory>

namespace switchyard::peering {
namespace {

/// What has to do with peerings, and with what is shared.
constexpr std::string_view kTables =
    "peerings peering-secrets connect-ca-builtin config-entries nodes services checks";

constexpr std::chrono::milliseconds kUnreadPause{100};
/// Beyond the default of swap.pause, to which it counts: a swap that is so slow is undone.
constexpr std::chrono::seconds kFirstLookLimit{5};

} // namespace

Instance::Instance(Host host, std::string_view config)
    : server_{host, parse_config(config)},
      sessions_{host},
      upkeep_{server_, sessions_},
      identity_{server_} {
  services_.push_back(peering::management(server_, management_));
  services_.push_back(peer_stream(server_, sessions_, upkeep_));
}

void Instance::activate() {
  server_.worker().start(server_.host(), "peering", 1);
  upkeep_.begin();
  if (!observer_) observer_.emplace(server_.host(), "peering", kTables, *this);
  look_soon();
  // From the flip on its certificate is asked for, and without it peers are shown the host's.
  static_cast<void>(worker_has_come_round().wait_for(kFirstLookLimit));
}

// A reload may have brought another datacenter. It is not refused: it may be the right one at last.
void Instance::take_over(const State&) {
  activate();
  server_.worker().post([this] { server_.background().start(warn_of_other_datacenter(server_)); });
}

void Instance::changed(std::uint64_t, bool leads) {
  const bool led = server_.leads();
  server_.lead(leads);
  if (led && !leads) upkeep_.resign_soon();
  look_soon();
}

const void* Instance::query(std::string_view id) {
  return id == SY_PEERING_COMMANDS ? &commands_table() : nullptr;
}

void Instance::look_soon() {
  if (looks_.exchange(true)) return; // a look that is to come sees this change, too
  const auto look = [this] {
    looks_ = false;
    look_again_if_unread();
    server_.look([this] { identity_.look(); });
    upkeep_.look_soon();
  };
  if (!server_.worker().post(look)) looks_ = false;
}

/// A catalog that takes over tells of itself a moment before it can be read.
void Instance::look_again_if_unread() {
  if (server_.records().readable() || std::exchange(looks_again_, true)) return;
  server_.worker().at(Workers::Clock::now() + kUnreadPause, [this] {
    looks_again_ = false;
    look_soon();
  });
}

void Instance::leave() {
  server_.worker().post([this] { upkeep_.leave(); });
}

/// Ready once all that was posted before has run, or never will.
std::future<void> Instance::worker_has_come_round() {
  const auto come = std::make_shared<std::promise<void>>();
  auto future = come->get_future();
  server_.worker().post([come] { come->set_value(); });
  return future;
}

void Instance::stop() {
  leave();
  // Or a look that is still before that would begin what nobody waits for.
  worker_has_come_round().wait();
  services_.clear();
  server_.background().wait();
  server_.worker().end();
  identity_.leave();
}

} // namespace switchyard::peering
