#pragma once

#include <plugins/peering/outcome.hpp>

#include <google/protobuf/arena.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include <cstddef>
#include <string_view>

namespace switchyard::peering {

/// What a peer has sent, as a message. Two bytes of it may be hundreds in memory, so decoding ends
/// at a bound.
template <class Message>
class Decoded {
public:
  /// What 8 MiB of real instances take, with room.
  static constexpr std::size_t kMemoryMax = 192U << 20;

  explicit Decoded(std::string_view content, std::size_t memory_max = kMemoryMax) {
    Metered bytes{content, arena_, memory_max};
    google::protobuf::io::CopyingInputStreamAdaptor stream{&bytes};
    const bool parsed = message_->ParseFromZeroCopyStream(&stream);
    if (arena_.SpaceAllocated() > memory_max) {
      outcome_ = {SY_INVALID, "it takes too much memory"};
    } else if (!parsed) {
      outcome_ = {SY_INVALID, "it does not decode"};
    }
  }

  /// The message counts only if this is good.
  [[nodiscard]] const Outcome& outcome() const noexcept { return outcome_; }

  [[nodiscard]] const Message& operator*() const noexcept { return *message_; }

  [[nodiscard]] const Message* operator->() const noexcept { return message_; }

private:
  /// Gives no more once the arena is full.
  class Metered final : public google::protobuf::io::CopyingInputStream {
  public:
    Metered(std::string_view rest, const google::protobuf::Arena& arena, std::size_t memory_max)
        : rest_{rest}, arena_{arena}, memory_max_{memory_max} {}

    int Read(void* into, int size) override {
      if (arena_.SpaceAllocated() > memory_max_) return -1;
      const auto copied = rest_.copy(static_cast<char*>(into), static_cast<std::size_t>(size));
      rest_.remove_prefix(copied);
      return static_cast<int>(copied);
    }

  private:
    std::string_view rest_;
    const google::protobuf::Arena& arena_;
    const std::size_t memory_max_;
  };

  google::protobuf::Arena arena_;
  Message* const message_ = google::protobuf::Arena::CreateMessage<Message>(&arena_);
  Outcome outcome_;
};

} // namespace switchyard::peering
