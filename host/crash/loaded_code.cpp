#include <host/crash/boundary.hpp>
#include <host/crash/loaded_code.hpp>

#include <atomic>
#include <csetjmp>
#include <csignal>
#include <ctime>
#include <unistd.h>
#include <unwind.h>
#include <utility>

namespace switchyard::host {

namespace {

constexpr std::size_t kSlots = 256;
constexpr int kFramesMax = 1024; // a stack that was overwritten may lead in a circle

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

/// Where a function that has only just been called returns to. Sources: the psABI of each.
std::uintptr_t first_return_address([[maybe_unused]] const ucontext_t& context) noexcept {
#if defined(__x86_64__)
  return *reinterpret_cast<const std::uintptr_t*>(context.uc_mcontext.gregs[REG_RSP]);
#elif defined(__aarch64__)
  return context.uc_mcontext.regs[30];
#else
  return 0;
#endif
}

/// The frames of a thread, from its signal handler outwards.
struct Walk {
  const ucontext_t& context;
  int frames = 0;
  bool met = false;    ///< the one that the signal has interrupted
  bool passed = false; ///< and one behind it
  std::optional<CodePlace> caller{};
};

_Unwind_Reason_Code look_at(_Unwind_Context* frame, void* argument) {
  auto& walk = *static_cast<Walk*>(argument);
  const std::uintptr_t address = _Unwind_GetIP(frame);
  walk.passed = walk.met;
  walk.met = walk.met || address == program_counter(walk.context);
  walk.caller = place_at(address);
  return walk.caller || ++walk.frames == kFramesMax ? _URC_END_OF_STACK : _URC_NO_REASON;
}

/// Takes no lock and no memory (_dl_find_object), unless somebody has called __register_frame, as
/// compilers at run time do: then it may wait for what the interrupted code holds.
void unwind(Walk& walk) {
  _Unwind_Backtrace(&look_at, &walk);
}

/// A call through a wild pointer ends where there is nothing to unwind by.
void guess(Walk& walk) {
  walk.caller = place_at(first_return_address(walk.context));
}

std::optional<CodePlace> who_has_called(const Walk& walk) noexcept {
  auto place = walk.caller ? walk.caller : place_at(current_boundary.code);
  if (place) place->called = true;
  return place;
}

thread_local constinit sigjmp_buf* way_out = nullptr;

/// Sends the calling thread SIGSEGV in a second. Nothing when there is no timer to be had.
std::optional<timer_t> fault_soon() noexcept {
  sigevent fault{};
  fault.sigev_notify = SIGEV_THREAD_ID;
  fault.sigev_signo = SIGSEGV;
  fault._sigev_un._tid = ::gettid(); // glibc 2.36 has no other name for it
  timer_t timer{};
  if (::timer_create(CLOCK_MONOTONIC, &fault, &timer) != 0) return std::nullopt;
  const itimerspec soon{.it_interval = {}, .it_value = {1, 0}};
  ::timer_settime(timer, 0, &soon, nullptr);
  return timer;
}

/// Ends `step` where it reads what is not mapped, or waits.
void with_a_way_out(void (*step)(Walk&), Walk& walk) noexcept {
  sigset_t faults;
  sigset_t mask;
  sigemptyset(&faults);
  sigaddset(&faults, SIGSEGV);
  sigaddset(&faults, SIGBUS);
  ::pthread_sigmask(SIG_UNBLOCK, &faults, &mask);
  static thread_local constinit std::optional<timer_t> timer; // a local one is lost in the jump
  sigjmp_buf here;
  if (sigsetjmp(here, 0) == 0) { // NOLINT: no destructor is passed over
    way_out = &here;
    timer = fault_soon();
    step(walk);
  }
  if (const auto armed = std::exchange(timer, std::nullopt)) ::timer_delete(*armed);
  way_out = nullptr;
  ::pthread_sigmask(SIG_SETMASK, &mask, nullptr);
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

std::uintptr_t program_counter([[maybe_unused]] const ucontext_t& context) noexcept {
#if defined(__x86_64__)
  return static_cast<std::uintptr_t>(context.uc_mcontext.gregs[REG_RIP]);
#elif defined(__aarch64__)
  return context.uc_mcontext.pc;
#else
  return 0;
#endif
}

void leave_faulting_search() noexcept {
  if (way_out != nullptr) siglongjmp(*way_out, 1); // NOLINT: see with_a_way_out()
}

std::optional<CodePlace> place_of(const ucontext_t& context) noexcept {
  if (const auto place = place_at(program_counter(context))) return place;
  Walk walk{context};
  with_a_way_out(&unwind, walk);
  if (!walk.caller && !walk.passed) with_a_way_out(&guess, walk);
  return who_has_called(walk);
}

std::optional<CodePlace> place_of_caller() noexcept {
  const ucontext_t uninterrupted{};
  Walk walk{uninterrupted};
  unwind(walk);
  return who_has_called(walk);
}

} // namespace switchyard::host
