#pragma once

#include <plugins/netrpc/conversation.hpp>
#include <plugins/netrpc/read_pace.hpp>
#include <plugins/netrpc/yamux_connection.hpp>

#include <boost/intrusive/list.hpp>

#include <map>
#include <optional>

namespace switchyard::netrpc {

/// A yamux session with a conversation in each stream: tag 4, ALPN consul/rpc-multi. Deletes
/// itself.
class MultiConnection final : public YamuxConnection, public StreamOwner {
public:
  /// `open`: the streams that another generation has left in it.
  MultiConnection(
      Loop& loop, sy_connection* connection, std::span<const yamux::RestingStream> open);

private:
  /// How far a drain has come; in this order.
  enum class Leaving : std::uint8_t {
    No,
    Known,     ///< the peer knows: a stream is used no second time, unless by an heir
    Prolonged, ///< the farewell is over, but it may still come to rest
    Left,      ///< what the peer sent before it knew is here
  };

  /// A stream of the session; one whose conversation is over waits for the peer to finish it too.
  struct Stream : boost::intrusive::list_base_hook<
                      boost::intrusive::link_mode<boost::intrusive::auto_unlink>> {
    explicit Stream(std::uint32_t number) noexcept : id{number} {}

    const std::uint32_t id;
    ReadPace::Mark mark = 0;
    std::optional<Conversation> conversation;
  };

  ~MultiConnection() override;

  // Connection
  void receive_end() override;
  void begin_drain() override;
  [[nodiscard]] std::optional<std::vector<std::byte>> at_rest() override;
  void drain_without_heir() override;
  void make_progress() override;
  [[nodiscard]] bool takes_input() const override;
  [[nodiscard]] std::chrono::nanoseconds pause_after_read() override;

  // yamux::Events
  void on_open(std::uint32_t id) override;
  void on_data(std::uint32_t id, std::span<const std::byte> bytes) override;
  void on_finish(std::uint32_t id) override;
  void on_reset(std::uint32_t id) override;
  void on_writable(std::uint32_t id) override;

  void on_go_away() override {}

  void on_farewell_heard() override;

  // StreamOwner
  [[nodiscard]] std::size_t write(std::uint32_t id, std::span<const std::byte> bytes) override {
    return session().write(id, bytes);
  }

  void consumed(std::uint32_t id, std::size_t count) override { session().consumed(id, count); }

  [[nodiscard]] bool may_begin(std::uint32_t id) override;
  void hold(std::ptrdiff_t input, std::ptrdiff_t output) override;
  [[nodiscard]] bool holds_answers() const noexcept override;
  [[nodiscard]] bool takes_back(std::size_t bytes) const noexcept override;
  [[nodiscard]] bool is_crowded() const noexcept override;

  void work(std::ptrdiff_t bytes) override { working_ += bytes; }

  [[nodiscard]] std::shared_ptr<Orphans> orphans() override { return orphans_; }

  [[nodiscard]] bool has_window(std::uint32_t id) override { return session().has_window(id); }

  [[nodiscard]] std::chrono::nanoseconds last_unheard() const override { return last_held_back(); }

  void settle(Conversation& conversation) override;
  void time_out(Conversation& conversation) override;

  [[nodiscard]] const std::string& remote() const noexcept override { return Connection::remote(); }

  [[nodiscard]] Stream& insert(std::uint32_t id);
  [[nodiscard]] Stream* find(std::uint32_t id);
  [[nodiscard]] Conversation* conversation(std::uint32_t id);
  void for_each_conversation(void (*act)(Conversation&));
  void close_if_over(std::uint32_t id);
  [[nodiscard]] bool has_room() const;
  void go_on_with_held_back();
  void go_on_with_all();
  void forget(std::uint32_t id);
  void begin_conversation(Stream& stream);
  void end_conversation(Stream& stream);
  void finish_if_drained();
  void drain_streams();
  void end_farewell();
  static void farewell_over(void* self);

  std::map<std::uint32_t, Stream> streams_; ///< the same as the session's
  /// Those that were told not to begin, in that order.
  boost::intrusive::list<Stream, boost::intrusive::constant_time_size<false>> held_back_;
  std::uint32_t conversations_ = 0;
  ReadPace pace_;
  Deadline farewell_; ///< of the peer's answer to it, then of what it sent before
  Leaving leaving_ = Leaving::No;
  std::ptrdiff_t held_input_ = 0;
  std::ptrdiff_t held_output_ = 0;
  std::ptrdiff_t working_ = 0; ///< see work()
  std::shared_ptr<Orphans> orphans_ = std::make_shared<Orphans>();
};

} // namespace switchyard::netrpc
