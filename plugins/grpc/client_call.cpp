#include <switchyard/bytes.hpp>

#include <plugins/grpc/client_call.hpp>
#include <plugins/grpc/client_channel.hpp>
#include <plugins/grpc/client_message.hpp>
#include <plugins/grpc/metadata.hpp>

#include <boost/assert.hpp>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/support/client_callback.h>

#include <map>
#include <utility>

namespace switchyard::grpc {
namespace {

/// What gRPC has received, as the ABI shows it: borrowed, without gRPC's own.
class Received {
public:
  Received() = default;

  explicit Received(const std::multimap<::grpc::string_ref, ::grpc::string_ref>& metadata) {
    for (const auto& [key, value] : metadata) {
      const std::string_view name{key.data(), key.size()};
      if (!is_reserved(name)) entries_.push_back({to_c(name), {value.data(), value.size()}});
    }
  }

  [[nodiscard]] sy_grpc_metadata get() const noexcept { return {entries_.data(), entries_.size()}; }

private:
  std::vector<sy_grpc_metadata_entry> entries_;
};

sy_bytes bytes_of(const std::string& text) noexcept {
  return {text.data(), text.size()};
}

/// Whether what has completed as metadata was the end of a call that had none. gRPC tells that to
/// its reactors only.
bool had_trailers_only(::grpc::ClientContext& context) {
  return ::grpc::ClientUnaryReactor{}.InternalTrailersOnly(context.c_call());
}

} // namespace

const sy_grpc_stream_api ClientCall::kApi = {
    .struct_size = sizeof(sy_grpc_stream_api),
    .reserved = 0,
    .send =
        [](sy_grpc_stream* stream, sy_bytes message, sy_grpc_sent sent, void* context) {
          return at_boundary([&] { return from(stream).send(message, sent, context); });
        },
    .finish_sending = [](sy_grpc_stream* stream) { return from(stream).finish_sending(); },
    .receive =
        [](sy_grpc_stream* stream, sy_grpc_received received, void* context) {
          return at_boundary([&] { return from(stream).receive(received, context); });
        },
    .cancel = [](sy_grpc_stream* stream) { from(stream).cancel(); }};

ClientCall::ClientCall(
    std::shared_ptr<ClientChannel> channel,
    const sy_grpc_request& request,
    const Listener& listener,
    std::chrono::nanoseconds due)
    : sy_grpc_stream{&kApi},
      channel_{std::move(channel)},
      kind_{request.kind},
      method_{view(request.method)},
      listener_{listener},
      due_{due} {
  for (std::size_t at = 0; at < request.metadata.count; ++at) {
    const auto& [key, value] = request.metadata.entries[at];
    context_.AddMetadata(
        std::string{view(key)}, std::string{static_cast<const char*>(value.data), value.size});
  }
  if (sends_stream()) return;
  sending_from_ = buffer_of(request.message);
  sending_ = true;
  no_more_sends_ = true;
}

void ClientCall::start(
    const std::shared_ptr<::grpc::Channel>& connection, std::chrono::nanoseconds left) {
  const std::lock_guard lock{mutex_};
  if (due_ != std::chrono::nanoseconds::max()) {
    context_.set_deadline(
        std::chrono::system_clock::now() +
        std::chrono::duration_cast<std::chrono::system_clock::duration>(left));
  }
  const auto corked = sending_ || no_more_sends_; // the headers go with what waits
  context_.set_initial_metadata_corked(corked);
  stream_ = ::grpc::GenericStub{connection}.PrepareCall(&context_, method_, &channel_->queue());
  if (corked) {
    stream_->StartCall(nullptr); // which completes nothing
    write_on();
  } else {
    writing_ = Writing::Headers;
    stream_->StartCall(ask(written_));
  }
  reading_ = true;
  stream_->ReadInitialMetadata(ask(metadata_read_));
  if (cancelled_) context_.TryCancel();
}

void ClientCall::fail(::grpc::StatusCode code, const std::string& text) {
  const std::lock_guard lock{mutex_};
  BOOST_ASSERT(!stream_);
  status_ = {code, text};
  over_ = true;
  done_ = true;
  settle();
}

bool ClientCall::cancelled() {
  const std::lock_guard lock{mutex_};
  return cancelled_;
}

void ClientCall::cancel() {
  const auto channel = channel_; // the call may be gone once it is cancelled
  if (give_up()) channel->look_after_waiting();
}

bool ClientCall::give_up() {
  const std::lock_guard lock{mutex_};
  if (std::exchange(cancelled_, true) || done_) return false;
  if (!stream_) return true;
  context_.TryCancel();
  message_.reset();
  read_on(); // to see the end
  return false;
}

sy_status ClientCall::send(sy_bytes message, sy_grpc_sent sent, void* context) {
  if (!sends_stream()) return SY_UNSUPPORTED;
  if (message.size > channel_->max_send()) return SY_LIMIT;
  auto buffer = buffer_of(message);
  const std::lock_guard lock{mutex_};
  if (over_ || done_ || cancelled_) return SY_CANCELLED;
  if (no_more_sends_) return SY_INVALID;
  if (sending_) return SY_BUSY;
  sending_ = true;
  sending_from_.Swap(&buffer);
  sent_ = sent;
  sent_context_ = context;
  write_on();
  return SY_OK;
}

sy_status ClientCall::finish_sending() {
  if (!sends_stream()) return SY_UNSUPPORTED;
  const std::lock_guard lock{mutex_};
  if (over_ || done_ || cancelled_) return SY_CANCELLED;
  if (no_more_sends_) return SY_INVALID;
  if (sending_) return SY_BUSY;
  no_more_sends_ = true;
  write_on();
  return SY_OK;
}

sy_status ClientCall::receive(sy_grpc_received received, void* context) {
  if (received == nullptr) return SY_INVALID;
  const std::lock_guard lock{mutex_};
  if (ending_ || cancelled_) return SY_CANCELLED;
  if (receive_) return SY_BUSY;
  receive_ = Receive{received, context};
  if (message_ && !posted_) {
    posted_ = true;
    post(&ClientCall::hand_out_later);
  }
  return SY_OK;
}

void* ClientCall::ask(Completion& completion) noexcept {
  ++operations_;
  return completion.tag();
}

template <void (ClientCall::*Has)(ClientCall::Lock&, bool)>
void ClientCall::completed(void* self, bool ok) {
  auto& call = *static_cast<ClientCall*>(self);
  Lock lock{call.mutex_};
  --call.operations_;
  (call.*Has)(lock, ok);
  call.settle();
}

void ClientCall::read_on() {
  if (reading_ || message_ || over_) return;
  reading_ = true;
  stream_->Read(&reading_into_, ask(read_));
}

void ClientCall::write_on() {
  if (!stream_ || writing_ != Writing::Nothing || wrote_end_ || over_) return;
  wrote_end_ = no_more_sends_;
  if (sending_) {
    writing_ = Writing::Data;
    wrote_end_ ? stream_->WriteLast(sending_from_, {}, ask(written_))
               : stream_->Write(sending_from_, ask(written_));
  } else if (wrote_end_) {
    writing_ = Writing::End;
    stream_->WritesDone(ask(written_));
  }
}

template <class Tell>
void ClientCall::tell(Lock& lock, Tell what) {
  ++telling_;
  lock.unlock();
  what();
  lock.lock();
  --telling_;
}

void ClientCall::hand_out(Lock& lock) {
  if (message_ && receive_) {
    const auto [received, context] = *std::exchange(receive_, std::nullopt);
    const auto slice = in_one_piece(*message_);
    message_.reset();
    tell(lock, [&, to = received, with = context] { to(with, SY_OK, grpc::bytes_of(slice)); });
  }
  read_on();
}

void ClientCall::hand_out_later(void* self) {
  auto& call = *static_cast<ClientCall*>(self);
  std::unique_lock lock{call.mutex_};
  call.posted_ = false;
  call.hand_out(lock);
  call.settle();
}

void ClientCall::has_metadata(Lock& lock, bool ok) {
  has_metadata_ = ok && !had_trailers_only(context_);
  if (has_metadata_ && listener_.events != nullptr && listener_.events->metadata != nullptr) {
    tell(lock, [this] {
      const Received metadata{context_.GetServerInitialMetadata()};
      listener_.events->metadata(listener_.context, this, metadata.get());
    });
  }
  reading_ = false;
  read_on();
}

void ClientCall::has_read(Lock& lock, bool ok) {
  reading_ = false;
  if (!ok) {
    over_ = true;
    return stream_->Finish(&status_, ask(status_read_));
  }
  ::grpc::ByteBuffer message;
  message.Swap(&reading_into_);
  ++messages_;
  if (!has_metadata_) return read_on(); // who waits for that would never ask for this
  if (cancelled_) return read_on();
  if (listener_.events == nullptr) {
    const auto slice = in_one_piece(message);
    answer_.assign(reinterpret_cast<const char*>(slice.begin()), slice.size());
    return read_on();
  }
  message_ = std::move(message);
  hand_out(lock);
}

void ClientCall::has_written(Lock& lock, bool ok) {
  if (std::exchange(writing_, Writing::Nothing) != Writing::Data) return write_on();
  sending_ = false;
  sending_from_.Clear();
  auto* const sent = std::exchange(sent_, nullptr);
  if (sent != nullptr) {
    tell(lock, [&, context = sent_context_] { sent(context, ok ? SY_OK : SY_CANCELLED); });
  }
}

void ClientCall::has_status(Lock&, bool) {
  using ::grpc::StatusCode;
  done_ = true;
  const auto code = static_cast<sy_grpc_code>(status_.error_code());
  if (code > SY_GRPC_UNAUTHENTICATED) {
    status_ = {StatusCode::UNKNOWN, status_.error_message(), status_.error_details()};
  } else if (cancelled_ && code == SY_GRPC_UNAVAILABLE) {
    // Its connection may break before gRPC has seen to the cancellation.
    status_ = {StatusCode::CANCELLED, "cancelled"};
  } else if (code == SY_GRPC_OK && !has_metadata_ && messages_ != 0) {
    status_ = {StatusCode::INTERNAL, "the server has sent a message without headers"};
  } else if (code == SY_GRPC_OK && !receives_stream() && messages_ != 1) {
    // No bytes are a message too, for protobuf: nobody could tell.
    status_ = {
        StatusCode::INTERNAL,
        "the server says OK after " + std::to_string(messages_) + " whole messages, not after one"};
  }
}

/// Ends the call when nothing else is to be said. With the mutex, which the end waits for.
void ClientCall::settle() {
  if (!done_ || operations_ > 0 || telling_ > 0 || posted_ || ending_) return;
  ending_ = true;
  post(&ClientCall::tell_end);
}

void ClientCall::post(sy_callback run) {
  channel_->post(run, this);
}

void ClientCall::tell_end(void* self) {
  auto* const call = static_cast<ClientCall*>(self);
  const auto channel = call->channel_;
  std::unique_lock lock{call->mutex_};
  const auto cancelled = call->cancelled_;
  const auto receive = std::exchange(call->receive_, std::nullopt);
  auto* const sent = std::exchange(call->sent_, nullptr);
  lock.unlock();

  if (call->status_.error_code() == ::grpc::StatusCode::UNAVAILABLE) channel->unavailable(*call);
  if (sent != nullptr) sent(call->sent_context_, SY_CANCELLED);
  if (receive) receive->received(receive->context, cancelled ? SY_CANCELLED : SY_CLOSED, {});
  const auto text = call->status_.error_message();
  const auto details = call->status_.error_details();
  const sy_grpc_status status{
      sizeof status,
      static_cast<sy_grpc_code>(call->status_.error_code()),
      to_c(text),
      bytes_of(details)};
  const auto trailers =
      call->stream_ ? Received{call->context_.GetServerTrailingMetadata()} : Received{};
  const auto& to = call->listener_;
  if (to.events != nullptr) {
    to.events->ended(to.context, call, &status, trailers.get());
  } else {
    const auto metadata =
        call->has_metadata_ ? Received{call->context_.GetServerInitialMetadata()} : Received{};
    const auto answer = call->status_.ok() ? bytes_of(call->answer_) : sy_bytes{};
    to.answered(to.context, &status, answer, metadata.get(), trailers.get());
  }
  channel->left(*call);
  delete call;
}

} // namespace switchyard::grpc
