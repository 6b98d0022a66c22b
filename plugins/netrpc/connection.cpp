#include <switchyard/bytes.hpp>

#include <plugins/netrpc/connection.hpp>
#include <plugins/netrpc/loop.hpp>

#include <boost/assert.hpp>

#include <utility>

namespace switchyard::netrpc {
namespace {

// Reads in one turn, so that a peer with much to say leaves others their share of the loop, and
// writes, so that one that takes answers as fast as they are made does.
constexpr int kReadsMax = 4;
constexpr int kWritesMax = 16;

} // namespace

Connection::Connection(Loop& loop, sy_connection* connection)
    : loop_{loop},
      connection_{connection},
      overdue_{&Connection::overdue, this},
      pause_{&Connection::pause_over, this} {
  sy_connection_info info{};
  info.struct_size = sizeof info;
  if (connection->api->describe(connection, &info) == SY_OK) remote_ = info.remote;
  loop_.add(*this);
}

Connection::~Connection() {
  if (connection_ != nullptr)
    connection_->api->close(connection_, end_.value_or(SY_CLOSE_INTERNAL));
  loop_.count.publish();
  loop_.remove(*this);
}

void Connection::start(std::span<const std::byte> read_ahead) {
  if (!read_ahead.empty()) receive(read_ahead);
  end_turn();
}

void Connection::drain() {
  has_heir_ = loop_.succession.has_heir(connection_);
  if (!ending()) begin_drain();
  end_turn();
}

void Connection::abort() {
  end(SY_CLOSE_DRAINED);
  end_turn();
}

void Connection::end(sy_close_reason reason) noexcept {
  if (!end_) end_ = reason;
}

void Connection::finish(sy_close_reason reason) noexcept {
  if (!finish_) finish_ = reason;
}

void Connection::end_deferred_turn() {
  turn_deferred_ = false;
  end_turn();
}

void Connection::end_turn() {
  if (turn_deferred_) return;
  turn_deferred_ = loop_.defers_end_of_turn(*this);
  if (turn_deferred_) return;
  if (!end_) flush();
  if (has_heir_ && !ending()) pass_on();
  if (!end_ && finish_) say_goodbye();
  if (!end_) wait_to_read();
  if (end_) {
    delete this;
  } else {
    loop_.count.publish();
  }
}

void Connection::flush() {
  for (int writes = 0; writing_.empty() && !end_; ++writes) {
    const auto bytes = output();
    if (bytes.empty()) return;
    if (writes == kWritesMax) return write();

    const auto slice = to_c(bytes);
    std::size_t taken = 0;
    const auto status = connection_->api->try_write(connection_, &slice, 1, &taken);
    if (status != SY_OK && status != SY_AGAIN) return lose(status);
    const auto all = taken == bytes.size();
    consume_output(taken);
    if (all) {
      make_progress(); // which may put out more
      continue;
    }

    return write();
  }
}

/// What is left goes out when it can; the next turn goes on from there.
void Connection::write() {
  writing_ = take_output();
  const auto bytes = to_c(std::span<const std::byte>{writing_});
  const auto begun = connection_->api->write(connection_, &bytes, 1, &Connection::written, this);
  if (begun != SY_OK) return lose(begun);
  loop_.deadlines.arm_after(overdue_, loop_.config.write_timeout);
}

void Connection::written(void* self, sy_status status, std::size_t) {
  auto& connection = *static_cast<Connection*>(self);
  connection.loop_.deadlines.disarm(connection.overdue_);
  connection.writing_ = std::vector<std::byte>{};
  if (status == SY_OK) {
    connection.make_progress();
  } else {
    connection.lose(status);
  }
  connection.end_turn();
}

// Also when the peer has ended: the host tells the heir so once more.
void Connection::pass_on() {
  if (queued() > 0) return;
  const auto state = at_rest();
  if (!state) return;
  if (waiting_to_read_) return connection_->api->cancel(connection_); // which makes another turn
  if (loop_.succession.pass_on(connection_, *state) != SY_OK) return stay();
  connection_ = nullptr;
  end(SY_CLOSE_DRAINED);
}

void Connection::stay() {
  give_heir_up();
  drain_without_heir();
  flush();
}

// Closing at once could destroy what the peer has not read yet, if it has sent something meanwhile.
void Connection::say_goodbye() {
  if (queued() > 0) return;
  if (peer_ended_) return end(*finish_);
  if (said_goodbye_) return;

  said_goodbye_ = true;
  if (connection_->api->shutdown_write(connection_) != SY_OK) return end(*finish_);
  loop_.deadlines.arm_after(overdue_, loop_.config.request_timeout);
}

void Connection::overdue(void* self) {
  auto& connection = *static_cast<Connection*>(self);
  connection.end(connection.said_goodbye_ ? *connection.finish_ : SY_CLOSE_TIMED_OUT);
  connection.end_turn();
}

bool Connection::may_read() const {
  if (end_ || peer_ended_) return false;
  return finish_ || takes_input();
}

void Connection::pause() {
  if (const auto time = pause_after_read(); time > time.zero())
    loop_.deadlines.arm_after(pause_, time);
}

void Connection::pause_over(void* self) {
  readable(self, SY_OK, 0);
}

std::chrono::nanoseconds Connection::last_held_back() const {
  return input_held_back_ ? loop_.deadlines.now() : resumed_;
}

void Connection::wait_to_read() {
  if (std::exchange(input_held_back_, !takes_input())) resumed_ = loop_.deadlines.now();
  if (waiting_to_read_ || pause_.armed() || !may_read()) return;
  const auto status = connection_->api->wait_readable(connection_, &Connection::readable, this);
  if (status != SY_OK) return lose(status);
  waiting_to_read_ = true;
}

void Connection::readable(void* self, sy_status status, std::size_t) {
  auto& connection = *static_cast<Connection*>(self);
  connection.waiting_to_read_ = false;
  if (status == SY_OK) {
    connection.read();
  } else if (status != SY_CANCELLED) {
    connection.lose(status);
  }
  connection.end_turn();
}

void Connection::read() {
  const auto scratch = loop_.scratch();
  for (int reads = 0; reads < kReadsMax && may_read(); ++reads) {
    std::size_t count = 0;
    const auto status =
        connection_->api->try_read(connection_, scratch.data(), scratch.size(), &count);
    const auto more = count == scratch.size();
    if (!more) pause();
    if (count > 0 && !finish_) receive(scratch.first(count));
    // It may be far behind, and send windows, or requests, as it reads. The drain has a limit.
    if (count > 0 && said_goodbye_ && finish_ == SY_CLOSE_DRAINED)
      loop_.deadlines.arm_after(overdue_, loop_.config.request_timeout);
    if (more) continue;
    if (status != SY_OK && status != SY_AGAIN) return lose(status);
    if (status == SY_AGAIN || count > 0) return;
    peer_ended_ = true;
    if (!finish_) receive_end();
    return;
  }
}

void Connection::lose(sy_status status) noexcept {
  end(status == SY_CLOSED ? SY_CLOSE_PEER_GONE : SY_CLOSE_INTERNAL);
}

} // namespace switchyard::netrpc
