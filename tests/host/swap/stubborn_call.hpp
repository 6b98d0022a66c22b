#pragma once

#include <host/services/journal.hpp>

#include <gmock/gmock.h>

#include <cstdint>
#include <functional>
#include <utility>

namespace switchyard::host {

/// A second provider of test.clock/1, with a call through the one registration that there is. The
/// call ends when it is told `which`; `ending` is called just before.
class StubbornCall {
public:
  StubbornCall(Journal& journal, std::uint32_t which, std::function<void()> ending)
      : journal_{journal}, which_{which}, ending_{std::move(ending)} {
    EXPECT_THAT(journal_.attach("test.clock/1", &registrar_, this), testing::IsEmpty());
  }

  ~StubbornCall() { EXPECT_TRUE(journal_.detach("test.clock/1", this)); }

  StubbornCall(const StubbornCall&) = delete;
  StubbornCall& operator=(const StubbornCall&) = delete;

  /// Then it calls a newcomer before its flip, too.
  void cannot_exchange() { registrar_.exchange = nullptr; }

private:
  static void end_soon(void* provider, sy_registration* through, std::uint32_t which) {
    const auto& self = *static_cast<StubbornCall*>(provider);
    if (which != self.which_) return;
    self.ending_();
    Journal::leave(through);
  }

  sy_registrar registrar_{
      .struct_size = sizeof(sy_registrar),
      .reserved = 0,
      .bind = [](void*, sy_registration* bound, auto...) { return Journal::enter(bound); },
      .unbind = [](auto...) {},
      .exchange = [](auto...) -> sy_status { return SY_OK; },
      .end_soon = &end_soon};

  Journal& journal_;
  const std::uint32_t which_;
  const std::function<void()> ending_;
};

} // namespace switchyard::host
