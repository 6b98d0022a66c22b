#pragma once

#include <host/services/interfaces.hpp>

#include <gtest/gtest.h>

#include <stop_token>
#include <thread>

namespace switchyard::host {

/// A user that holds a lease on `handle` until it is kept from the next one. The test fails when
/// that leads to another provider instead, or neither has happened at the thread's destruction.
[[nodiscard]] inline std::jthread hold_until_kept_away(sy_interface* handle) {
  sy_lease held{};
  EXPECT_EQ(Interfaces::acquire(handle, &held), SY_OK);
  return std::jthread{[handle, held](const std::stop_token& test) mutable {
    sy_lease next{};
    while (Interfaces::acquire(handle, &next) == SY_OK && next.provider == held.provider &&
           !test.stop_requested())
      Interfaces::release(&next);
    EXPECT_EQ(next.provider, nullptr);
    Interfaces::release(&next);
    Interfaces::release(&held);
  }};
}

} // namespace switchyard::host
