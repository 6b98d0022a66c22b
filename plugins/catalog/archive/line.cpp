#include <plugins/catalog/archive/line.hpp>

#include <thread>
#include <utility>

namespace switchyard::catalog {

std::size_t
Line::read(std::span<std::byte> into, std::chrono::nanoseconds patience, const Wanted& wanted) {
  return run(
      [into](sy_connection& connection, sy_io_done done, void* context) {
        return connection.api->read_some(&connection, into.data(), into.size(), done, context);
      },
      patience,
      wanted);
}

void Line::write(std::span<const std::byte> piece) {
  if (piece.empty()) return;
  static_cast<void>(run(
      [piece](sy_connection& connection, sy_io_done done, void* context) {
        const auto slice = to_c(piece);
        return connection.api->write(&connection, &slice, 1, done, context);
      },
      kPatience));
}

void Line::finish() {
  const auto self = shared_from_this();
  static_cast<void>(loops_.post(loop_, [self] {
    if (self->connection_) static_cast<void>(self->connection_.shutdown_write());
  }));
}

void Line::pause() const {
  std::this_thread::sleep_for(kLookInterval);
  throw_if_ended();
}

void Line::throw_if_ended() const {
  if (ended_) throw Failure{SY_CLOSED, "the connection has ended"};
}

void Line::end(sy_close_reason reason) {
  ended_ = true;
  const auto self = shared_from_this();
  static_cast<void>(loops_.post(loop_, [self, reason] { self->close(reason, Status::Cancelled); }));
}

/// The bytes that it is about stay where they are meanwhile: this returns once the loop is done.
std::size_t
Line::run(const Operation& operation, std::chrono::nanoseconds patience, const Wanted& wanted) {
  Told told;
  auto transfer = told.get_future();
  auto begin = [this, &operation, patience, told = std::move(told)]() mutable {
    this->begin(operation, patience, std::move(told));
  };
  if (const auto error = loops_.post(loop_, std::move(begin))) {
    throw Failure{error.value(), "the connection has ended"};
  }
  while (wanted && transfer.wait_for(kPatience) != std::future_status::ready)
    if (!wanted()) end(SY_CLOSE_TIMED_OUT);
  const auto [error, bytes] = transfer.get();
  if (error) throw Failure{error.value(), "the connection has failed: " + error.message()};
  return bytes;
}

void Line::begin(const Operation& operation, std::chrono::nanoseconds patience, Told told) {
  told_ = std::move(told);
  if (!connection_) return tell(Status::Closed, 0);
  const auto status = operation(*connection_.get(), &Line::completed, this);
  if (status != SY_OK) return tell(to_error_code(status), 0);
  if (const auto error = timer_.start(loops_.now() + patience)) {
    close(SY_CLOSE_INTERNAL, Status::Internal);
  }
}

void Line::close(sy_close_reason reason, Status status) {
  ended_ = true;
  if (connection_) connection_.close(reason);
  if (told_) tell(status, 0);
}

void Line::tell(std::error_code error, std::size_t bytes) {
  timer_.stop();
  std::exchange(told_, std::nullopt)->set_value({error, bytes});
}

void Line::completed(void* self, sy_status status, std::size_t bytes) {
  static_cast<Line*>(self)->tell(to_error_code(status), bytes);
}

void Line::overdue(void* self) {
  static_cast<Line*>(self)->close(SY_CLOSE_TIMED_OUT, Status::TimedOut);
}

} // namespace switchyard::catalog
