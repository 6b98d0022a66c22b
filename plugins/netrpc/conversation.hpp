#pragma once

#include <plugins/netrpc/call.hpp>
#include <plugins/netrpc/deadlines.hpp>
#include <plugins/netrpc/stream_owner.hpp>
#include <proto/msgpack/extent.hpp>
#include <proto/netrpc/request.hpp>

#include <memory>
#include <optional>

namespace switchyard::netrpc {

/// The dialogue on one stream: requests one after the other, each answered before the next is
/// begun. Holds memory only for a request that has not all come, for what came behind a request
/// in progress, and for an answer that the peer has not taken. [loop]
class Conversation {
public:
  Conversation(Loop& loop, StreamOwner& owner, std::uint32_t stream, Audience audience) noexcept
      : loop_{loop}, owner_{owner}, stream_{stream}, audience_{audience} {}

  /// A call in progress is told that nobody waits for it.
  ~Conversation();
  Conversation(const Conversation&) = delete;
  Conversation& operator=(const Conversation&) = delete;

  // What happens to it. After each the owner looks whether it is over().

  void receive(std::span<const std::byte> bytes);
  void receive_end();
  void write_on();
  void go_on();

  /// Answers what is in progress, or what its peer has opened it for and may be sending already.
  /// Of a stream that the peer may use again the next request is turned away, in words at which
  /// Consul's agents ask again on another connection; otherwise it is over then.
  enum class Reuse : std::uint8_t { No, Possible };
  void drain(Reuse reuse);

  /// Whether it would turn the next request away.
  [[nodiscard]] bool turns_away() const noexcept { return draining_ && asked_ && expected_ == 0; }

  /// Tells a call in progress that its answer is wanted soon.
  void hurry() {
    if (busy()) call_->cancel();
  }

  /// What has come of requests that are not begun.
  [[nodiscard]] std::span<const std::byte> unserved() const noexcept;

  /// After drain(): over as soon as nothing is in progress.
  void end_when_idle();

  /// Since the peer has heard of the end, until what it has sent before is here.
  static constexpr std::chrono::seconds kLate{1};

  /// Nothing is left to be done: the stream is to be closed.
  [[nodiscard]] bool over() const noexcept { return closing_ && !busy() && !outgoing_; }

  /// A request is with its endpoint.
  [[nodiscard]] bool busy() const noexcept { return call_ != nullptr; }

  /// The next request has to wait for this one's endpoint, or for the peer to take its answer.
  [[nodiscard]] bool held_up() const noexcept { return busy() || outgoing_ != nullptr; }

  [[nodiscard]] std::uint32_t stream() const noexcept { return stream_; }

  // For the call in progress.

  [[nodiscard]] const std::string& remote() const noexcept { return owner_.remote(); }

  /// From inside of Call::run().
  void answer(std::uint64_t seq, std::string_view method, const Answer& answer);

  /// In a turn of its own.
  void take_answer(
      std::uint64_t seq, std::string_view method, Verdict verdict, std::vector<std::byte> content);

private:
  struct Incoming {
    explicit Incoming(Conversation& conversation);

    std::vector<std::byte> bytes;
    std::size_t begin = 0;               ///< bytes before it are dealt with
    std::size_t granted = 0;             ///< from `begin` on: the peer may have sent as many again
    std::optional<msgpack::Extent> body; ///< how far the body of the first request is known
    Deadline overdue;
  };

  struct Outgoing {
    explicit Outgoing(Conversation& conversation);

    std::vector<std::byte> bytes;
    std::size_t begin = 0;            ///< bytes before it are put out
    std::chrono::nanoseconds moved{}; ///< when the peer last had a window open
    Deadline overdue;
  };

  static void overdue(void* self);

  [[nodiscard]] bool may_begin() const;
  [[nodiscard]] bool waits_for_connection();
  [[nodiscard]] bool waits_for_window();
  std::size_t serve(std::span<const std::byte> bytes);
  [[nodiscard]] std::optional<std::size_t>
  body_size(const RequestHeader& header, std::span<const std::byte> body);
  void dispatch(const RequestHeader& header, std::span<const std::byte> request);
  [[nodiscard]] std::ptrdiff_t work() const noexcept;
  [[nodiscard]] bool may_repeat() const noexcept;
  void repeat(std::size_t answer_size);
  void store(std::span<const std::byte> bytes);
  void drop_served(std::size_t count);
  void wait_for_more();
  void release_incoming();
  void release_outgoing();
  void close_cut();

  void fail(std::uint64_t seq, std::string_view method, std::string_view text);
  void reject(const RequestHeader& header, std::string_view text);
  void send(std::span<const std::byte> bytes);
  void send_whole(std::vector<std::byte> bytes);
  void send_header(std::uint64_t seq, std::string_view method);
  void hold_output(std::ptrdiff_t bytes);
  void begin_outgoing();
  void moved();
  void look_at_outgoing(std::chrono::nanoseconds due);

  Loop& loop_;
  StreamOwner& owner_;
  Call* call_ = nullptr;
  std::unique_ptr<Incoming> incoming_;
  std::unique_ptr<Outgoing> outgoing_;
  std::size_t expected_ = 0; ///< of a request that is repeated: the bytes that its answer has had
  const std::uint32_t stream_;
  const Audience audience_;
  bool closing_ = false; ///< no further request is begun
  bool draining_ = false;
  bool ends_idle_ = false; ///< is over as soon as nothing is in progress
  bool used_ = false;      ///< something has come
  bool asked_ = false;     ///< a whole request has
  bool peer_ended_ = false;
};

} // namespace switchyard::netrpc
