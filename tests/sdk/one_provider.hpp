#pragma once

#include <switchyard/interfaces.h>

#include <gtest/gtest.h>
#include <tests/peer/fake_host.hpp>

namespace switchyard {

/// Has `host` lease `table` to whoever opens the interface `id`. One at a time in a process.
inline void provide(peer::FakeHost& host, const char* id, const void* table) {
  static const char* provided_id = nullptr;
  static const void* provided = nullptr;
  static constexpr sy_interfaces kInterfaces{
      sizeof(sy_interfaces),
      0,
      [](const sy_host*, const char* opened, sy_interface** handle, sy_error*) -> sy_status {
        EXPECT_STREQ(opened, provided_id);
        *handle = reinterpret_cast<sy_interface*>(&provided);
        return SY_OK;
      },
      [](sy_interface*) {},
      [](sy_interface*, sy_lease* lease) -> sy_status {
        *lease = {provided, nullptr, nullptr};
        return SY_OK;
      },
      [](sy_lease*) {},
      nullptr};
  provided_id = id;
  provided = table;
  host.offer(SY_INTERFACES, &kInterfaces);
}

} // namespace switchyard
