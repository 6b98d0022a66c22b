#pragma once

#include <switchyard/grpc/call.hpp>
#include <switchyard/grpc/client.hpp>
#include <switchyard/signal.hpp>

#include <plugins/peering/decoded.hpp>
#include <plugins/peering/exporter.hpp>
#include <plugins/peering/importer.hpp>
#include <plugins/peering/server.hpp>
#include <proto/peerstream/exchange.hpp>

#include <consul/peering.pb.h>

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace switchyard::peering {

/// An open stream with another cluster. Its thread is the server's.
class Session : public std::enable_shared_from_this<Session> {
public:
  /// `server` outlives this.
  Session(Server& server, const messages::Peering& peering);

  /// Talks until there is nothing more to say, over a GrpcCall or a GrpcStream that outlives the
  /// talk. Once. co_await: how it ended.
  /// At the side that dials `opening` is said first, and `hang_up` ends a send that stands still.
  template <class Wire>
  [[nodiscard]] Task<peerstream::Exchange::End> talk(
      Wire& wire,
      std::optional<peerstream::Message> opening = {},
      std::function<void()> hang_up = {}) {
    hang_up_ = std::move(hang_up);
    if constexpr (requires { wire.cancelled(); }) cancelled_ = [&wire] { return wire.cancelled(); };
    server_.background().start(listen(shared_from_this(), wire));
    server_.background().start(follow(shared_from_this()));
    speaks_ = true;
    if (opening) co_await say(wire, *opening);
    co_await speak(wire);
    speaks_ = false;
    const auto end = *exchange_.end();
    if (end.why != peerstream::Exchange::End::Why::Failed) {
      finish_sending(wire);
      co_await silence();
    }
    over_ = true;
    changed_.give();
    while (applies_)
      co_await spoken_;
    hang_up_ = {};
    cancelled_ = {};
    co_return end;
  }

  /// Something in the catalog may be another than before.
  void look() { changed_.give(); }

  /// The peering has been deleted here.
  void terminate();

  [[nodiscard]] bool terminates() const noexcept { return terminates_; }

  /// This server does not lead any more, but `leader`.
  void resign(const std::string& leader);

  /// Cannot go on here, but perhaps in another stream.
  void leave();

  /// True once the other side has taken nothing for so long that the talk may never end: nothing
  /// more is imported by it.
  [[nodiscard]] bool given_up() const noexcept { return given_up_ && !applies_; }

  /// True once all has been said, and nothing more is imported; the other side may talk on.
  [[nodiscard]] bool finished() const noexcept { return exchange_.end() && !speaks_ && !applies_; }

  /// How long the other side may say nothing before it takes our last word: more than between two
  /// heartbeats.
  static constexpr std::chrono::seconds kPatience{20};

  /// Why one that was given up has failed.
  static constexpr const char* kGivenUp = "the other side takes nothing";

  /// For whoever asks what the stream does.
  [[nodiscard]] const messages::StreamStatus& status() const noexcept { return status_; }

private:
  using Clock = Workers::Clock;

  /// Sends what there is, as the other side takes it, until the end.
  template <class Wire>
  Task<> speak(Wire& wire) {
    for (;;) {
      if (const auto message = exchange_.next(now())) {
        co_await say(wire, *message);
      } else if (exchange_.end()) {
        co_return;
      } else {
        co_await wait_until(Clock::time_point{exchange_.due()});
      }
    }
  }

  template <class Wire>
  Task<> say(Wire& wire, const peerstream::Message& message) {
    const auto alarm = give_up_after(peerstream::Exchange::kSilenceMax);
    const auto lost = co_await wire.send(message);
    co_await server_.worker().turn();
    server_.worker().cancel(alarm);
    if (lost) {
      exchange_.fail(peerstream::kUnknown, kLost);
    } else {
      note(*status_.mutable_lastsend());
    }
  }

  /// Reads until the other side has nothing more to say; what comes after the end counts no more.
  template <class Wire>
  static Task<> listen(std::shared_ptr<Session> self, Wire& wire) {
    while (!self->over_) {
      auto bytes = co_await wire.template receive<std::string>();
      co_await self->server_.worker().turn();
      if (!bytes) break; // nor may the wire be touched: it may have gone
      const Decoded<peerstream::Message> message{std::exchange(*bytes, {})};
      if (!message.outcome()) break;
      co_await self->take(*message);
    }
    self->silent_ = true;
    self->exchange_.fail(peerstream::kUnknown, kLost);
    self->spoken_.give();
  }

  /// Offers what has changed, whenever something has.
  static Task<> follow(std::shared_ptr<Session> self);

  Task<> take(const peerstream::Message& message);
  Task<Outcome> apply(peerstream::Exchange::Arrival arrival);

  /// Whether nobody would hear any more what has become of a resource.
  [[nodiscard]] bool is_cut() const { return exchange_.end() || (cancelled_ && cancelled_()); }

  /// Ends the talk then, whatever has gone out.
  Workers::Alarm give_up_after(std::chrono::nanoseconds time);
  void give_up();

  /// Gives up once the other side has said nothing for long.
  void lose_patience();

  /// Waits until the other side has nothing more to say, for so long as is due to it.
  Task<> silence();

  /// Waits until there may be something to say, or for the time.
  Task<> wait_until(Clock::time_point due);

  static void finish_sending(const GrpcStream& stream) {
    static_cast<void>(stream.finish_sending());
  }

  static void finish_sending(const GrpcCall&) {} // its status does that

  [[nodiscard]] static peerstream::Exchange::Time now() { return Clock::now().time_since_epoch(); }

  /// Says in the status which services the other side shares: as many as a list of peerings bears.
  void note_imported(const std::string& names);

  /// Says in `time` that it is now.
  static void note(google::protobuf::Timestamp& time);

  static constexpr const char* kLost = "stream ended unexpectedly";

  Server& server_;
  const std::string peer_; ///< its name here
  peerstream::Exchange exchange_;
  Importer importer_;
  Exporter exporter_;
  messages::StreamStatus status_;
  Signal spoken_;                 ///< for whoever speaks: there may be something to say
  Signal changed_;                ///< for whoever follows the catalog
  std::function<void()> hang_up_; ///< at the side that dials; the other's end waits for its client
  std::function<bool()> cancelled_; ///< at the side that is dialled
  Clock::time_point patience_;      ///< ends then, unless the other side says something
  bool speaks_ = false;
  bool terminates_ = false;
  bool over_ = false;
  bool given_up_ = false;
  bool applies_ = false; ///< something that has come
  bool silent_ = false;  ///< the other side says nothing any more
};

} // namespace switchyard::peering
