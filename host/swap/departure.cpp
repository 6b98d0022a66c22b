#include <host/plugin/generations.hpp>
#include <host/plugin/plugin_set.hpp>
#include <host/swap/departure.hpp>

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include <algorithm>
#include <chrono>
#include <utility>

namespace switchyard::host {

namespace net = boost::asio;

namespace {

/// How often it looks whether calls of others have ended.
constexpr std::chrono::milliseconds kLookInterval{50};

// In which part of the drain calls that have not ended are told once more.
constexpr int kTellAgain = 8;

/// Belongs to what waits in `context`, and goes with that.
class Departure : public std::enable_shared_from_this<Departure> {
public:
  Departure(
      net::io_context& context,
      Instance& generation,
      const Limits& limits,
      std::weak_ptr<const void> wanted,
      std::function<void()> gone)
      : generation_{generation},
        limits_{limits},
        wanted_{std::move(wanted)},
        gone_{std::move(gone)},
        deadline_{context},
        tell_{context},
        look_{context} {}

  void begin(const std::shared_ptr<net::io_context>& context) {
    generation_.settle_health();
    tell_calls_after(limits_.drain_timeout / 2);
    const auto deadline = std::chrono::steady_clock::now() + limits_.drain_timeout;
    deadline_.expires_at(deadline);
    deadline_.async_wait([self = shared_from_this()](boost::system::error_code cancelled) {
      if (!cancelled) self->cut();
    });
    generation_.end_calls_soon(SY_END_LASTING);
    // The plugin may say it late, when nobody waits any more, and on any thread.
    generation_.drain(
        static_cast<std::uint64_t>(deadline.time_since_epoch().count()),
        [self = weak_from_this(), context = std::weak_ptr{context}] {
          const auto here = context.lock();
          if (here == nullptr) return;
          net::post(*here, [self] {
            if (const auto waiting = self.lock()) waiting->drained();
          });
        });
  }

private:
  /// Whether the plugin has said that it is done or not: it may wait for these very calls.
  void tell_calls_after(std::chrono::milliseconds time) {
    tell_.expires_after(time);
    tell_.async_wait([self = shared_from_this()](boost::system::error_code cancelled) {
      if (cancelled || self->wanted_.expired() || self->over_) return;
      self->generation_.end_calls_soon(SY_END_ALL);
      self->tell_calls_after(std::max(self->limits_.drain_timeout / kTellAgain, kLookInterval));
    });
  }

  /// What others still call through its registrations ends first; when, only they know.
  void drained() {
    if (wanted_.expired() || over_) return;
    if (generation_.calls() == 0) return end();
    look_.expires_after(kLookInterval);
    look_.async_wait([self = shared_from_this()](boost::system::error_code cancelled) {
      if (!cancelled) self->drained();
    });
  }

  void cut() {
    if (wanted_.expired() || over_) return;
    generation_.end_calls_soon(SY_END_NOW);
    generation_.cut_short(limits_.drain_timeout);
    deadline_.expires_after(limits_.control_timeout);
    deadline_.async_wait([self = shared_from_this()](boost::system::error_code cancelled) {
      if (!cancelled) self->end();
    });
  }

  void end() {
    if (wanted_.expired() || std::exchange(over_, true)) return;
    deadline_.cancel();
    tell_.cancel();
    look_.cancel();
    generation_.stop();
    gone_();
  }

  Instance& generation_;
  const Limits limits_; ///< as at its begin
  const std::weak_ptr<const void> wanted_;
  const std::function<void()> gone_;
  net::steady_timer deadline_;
  net::steady_timer tell_;
  net::steady_timer look_;
  bool over_ = false;
};

} // namespace

void depart(
    const SwapSurroundings& around,
    Generations& plugin,
    Instance& generation,
    std::weak_ptr<const void> wanted,
    std::function<void()> stopped) {
  auto gone = [&plugins = around.plugins, &plugin, &generation, stopped = std::move(stopped)] {
    stopped();
    plugin.forget(generation);
    plugins.sweep();
  };
  std::make_shared<Departure>(
      *around.context, generation, around.config.limits, std::move(wanted), std::move(gone))
      ->begin(around.context);
}

} // namespace switchyard::host
