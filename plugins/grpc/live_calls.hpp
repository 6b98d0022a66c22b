#pragma once

#include <switchyard/journal.h>

#include <boost/intrusive/list.hpp>

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

namespace switchyard::grpc {

/// A call as far as a drain and health() are concerned: it can be asked to end, and looked at.
class LiveCall : public boost::intrusive::list_base_hook<
                     boost::intrusive::link_mode<boost::intrusive::safe_link>> {
public:
  /// True when the call is to be asked now, and then stays until ask() has returned. Must neither
  /// block nor call anybody.
  [[nodiscard]] virtual bool begin_to_ask() noexcept = 0;

  /// Tells the service that the end is wanted soon.
  virtual void ask() noexcept = 0;

  /// Ends it if it was asked to end, or wants to, and its client has taken no message whole since
  /// this was called three times; a fourth ends its connection. One thread at a time.
  virtual void cut_if_stuck() noexcept = 0;

  /// Ends it for its client, as UNAVAILABLE; its service finds it cancelled.
  virtual void cut() noexcept = 0;

  /// Looks whether a thread is in its service, and says for how long that one has been: since the
  /// first look that found it there. One thread at a time.
  [[nodiscard]] virtual std::chrono::nanoseconds
  holds_a_thread(std::chrono::nanoseconds now) noexcept = 0;

  /// What its service does that keeps it from ending, the worst last: others wait for a thread.
  enum class Delay : std::uint8_t { None, NotFinishedWhenAsked, KeepsAThread };

  [[nodiscard]] virtual Delay delay() const noexcept = 0;

  /// "/package.Service/Method"
  [[nodiscard]] virtual std::string_view method() const noexcept = 0;

  [[nodiscard]] virtual bool is_unary() const noexcept = 0;

  /// Peer::aged of its connection.
  [[nodiscard]] virtual std::optional<std::chrono::nanoseconds> aged() const = 0;

  /// Whose method it calls; null: the plugin's own.
  [[nodiscard]] virtual const sy_registration* registration() const noexcept = 0;

protected:
  ~LiveCall() = default;
};

/// The calls of services that have not ended. Any thread.
class LiveCalls {
public:
  void add(LiveCall& call);
  void remove(LiveCall& call) noexcept;

  /// Asks every stream to end soon, and every unary call too if `unary`. A unary call ends by
  /// itself in most cases; a stream may live for as long as its client. `unary` comes later, and is
  /// a look for cut_if_stuck(): the host repeats it for a registrant that goes. The plugin's own
  /// drain looks once, and leaves what is stuck to its deadline. Not on direct connections.
  void ask(bool unary);

  /// The same on those of them that have aged by `now`, without a look. The clients of the others
  /// have heard no GOAWAY, and would call here again.
  void ask_aged(bool unary, std::chrono::nanoseconds now);

  /// As ask() for all calls through `registration`.
  void ask(bool unary, const sy_registration* registration);

  /// Cuts the calls through `registration`.
  void cut(const sy_registration* registration);

  /// The method of one that has held a thread for `limit`, as LiveCall::holds_a_thread() sees it;
  /// else empty.
  [[nodiscard]] std::string hanging(std::chrono::nanoseconds now, std::chrono::nanoseconds limit);

  /// The method of one with the worst LiveCall::Delay; empty when none has any.
  [[nodiscard]] std::string unfinished();

private:
  template <class Matches>
  void ask_if(bool unary, bool looks, Matches matches);

  struct Shard {
    std::mutex mutex;
    boost::intrusive::list<LiveCall, boost::intrusive::constant_time_size<false>> calls;
  };

  static constexpr std::size_t kShards = 16;

  [[nodiscard]] Shard& shard(const LiveCall& call) noexcept {
    return shards_[(reinterpret_cast<std::uintptr_t>(&call) >> 6) % kShards];
  }

  std::array<Shard, kShards> shards_;
};

} // namespace switchyard::grpc
