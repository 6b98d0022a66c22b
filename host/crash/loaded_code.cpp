#include <host/crash/boundary.hpp>
#include <host/crash/loaded_code.hpp>

#include <sys/syscall.h>
#include <sys/uio.h>

#include <algorithm>
#include <atomic>
#include <span>
#include <unistd.h>
#include <utility>

namespace switchyard::host {

namespace {

constexpr std::size_t kSlots = 256;
constexpr std::size_t kStackLooked = 16'384; // bytes from the top that are looked through for calls

/// Filled once its `end` is not 0; never freed, for a handler may look at any time.
struct Slot {
  std::atomic<bool> taken{false};
  std::atomic<std::uintptr_t> begin{0};
  std::atomic<std::uintptr_t> end{0};
  CodePlace first; ///< of `begin`
};

std::array<Slot, kSlots> slots;

CodePlace::Text kept(std::string_view text) noexcept {
  CodePlace::Text copy{};
  text.copy(copy.data(), copy.size() - 1);
  return copy;
}

std::optional<CodePlace> place_at(std::uintptr_t address) noexcept {
  for (const auto& slot : slots) {
    if (address >= slot.end || address < slot.begin) continue;
    auto place = slot.first;
    place.offset += address - slot.begin;
    return place;
  }
  return std::nullopt;
}

std::pair<std::uintptr_t, std::uintptr_t> counter_and_stack(const ucontext_t& context) noexcept {
#if defined(__x86_64__)
  return {
      static_cast<std::uintptr_t>(context.uc_mcontext.gregs[REG_RIP]),
      static_cast<std::uintptr_t>(context.uc_mcontext.gregs[REG_RSP])};
#elif defined(__aarch64__)
  return {context.uc_mcontext.pc, context.uc_mcontext.sp};
#else
  return {0, 0};
#endif
}

/// Has the kernel copy, so that what is not mapped is no crash. How many bytes; -1 for none.
long peek(std::uintptr_t address, std::span<std::byte> into) noexcept {
  iovec to{into.data(), into.size()};
  iovec from{reinterpret_cast<void*>(address), into.size()};
  return ::syscall(SYS_process_vm_readv, ::getpid(), &to, 1, &from, 1, 0);
}

/// Whether it can be where a call returns to, unlike the address of a function.
bool follows_call(std::uintptr_t address) noexcept {
#if defined(__x86_64__)
  // Source: Intel SDM vol. 2, CALL: E8 and four bytes, or FF /2 and up to five behind its ModR/M.
  std::array<std::uint8_t, 7> code{};
  if (peek(address - code.size(), std::as_writable_bytes(std::span{code})) <= 0) return false;
  const auto indirect = [&](std::size_t length) {
    const auto at = code.size() - length;
    return code[at] == 0xff && (code[at + 1] & 0x38) == 0x10;
  };
  return code[2] == 0xe8 || std::ranges::any_of(std::array{2U, 3U, 4U, 6U, 7U}, indirect);
#else
  // Source: Arm ARM, C6.2: BL and BLR.
  std::uint32_t code = 0;
  if (peek(address - sizeof code, std::as_writable_bytes(std::span{&code, 1})) <= 0) return false;
  return (code & 0xfc000000) == 0x94000000 || (code & 0xfffffc1f) == 0xd63f0000;
#endif
}

std::optional<CodePlace> caller_on(std::uintptr_t stack) noexcept {
  std::array<std::uintptr_t, 128> words{};
  bool begun = false;
  for (std::size_t at = 0; at < kStackLooked; at += sizeof words) {
    const auto got = peek(stack + at, std::as_writable_bytes(std::span{words}));
    if (got <= 0 && !begun) continue; // the pointer of an exhausted stack is beyond it
    if (got <= 0) break;
    begun = true;
    const auto count = static_cast<std::size_t>(got) / sizeof(std::uintptr_t);
    for (const auto word : std::span{words}.first(count)) {
      if (const auto place = place_at(word); place && follows_call(word)) return place;
    }
    if (count < words.size()) break;
  }
  return std::nullopt;
}

} // namespace

LoadedCode::LoadedCode(
    const void* begin,
    std::size_t size,
    std::size_t offset,
    std::string_view plugin,
    std::uint32_t generation,
    std::string_view sha256) noexcept
    : slot_{nullptr} {
  for (auto& slot : slots) {
    if (slot.taken.exchange(true)) continue;
    slot.first = {kept(plugin), kept(sha256), generation, offset};
    slot.begin = reinterpret_cast<std::uintptr_t>(begin);
    slot.end = slot.begin + size;
    slot_ = &slot;
    return;
  }
}

LoadedCode::LoadedCode(LoadedCode&& other) noexcept : slot_{std::exchange(other.slot_, nullptr)} {}

LoadedCode::~LoadedCode() {
  if (slot_ == nullptr) return;
  auto& slot = *static_cast<Slot*>(slot_);
  slot.end = 0;
  slot.taken = false;
}

std::uintptr_t program_counter(const ucontext_t& context) noexcept {
  return counter_and_stack(context).first;
}

std::optional<CodePlace> place_of(const ucontext_t& context) noexcept {
  const auto [counter, stack] = counter_and_stack(context);
  if (const auto place = place_at(counter)) return place;
  auto place = caller_on(stack);
  if (!place) place = place_at(current_boundary.code);
  if (place) place->called = true;
  return place;
}

} // namespace switchyard::host
