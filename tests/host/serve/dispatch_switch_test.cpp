#include <host/serve/dispatch_switch.hpp>

#include <gtest/gtest.h>

#include <memory>

namespace switchyard::host {
namespace {

std::weak_ptr<const Dispatch> set_another(DispatchSwitch& of) {
  const auto next = std::make_shared<const Dispatch>();
  of.set(next);
  return next;
}

TEST(DispatchSwitch, LeadsNowhereAtFirst) {
  EXPECT_TRUE(DispatchSwitch{}.current().routes.all().empty());
}

TEST(DispatchSwitch, KeepsWhatALoopMayStillUseUntilAllHaveHadATurn) {
  DispatchSwitch dispatch;
  const auto first = set_another(dispatch);
  const auto second = set_another(dispatch);
  const auto third = set_another(dispatch);
  EXPECT_EQ(&dispatch.current(), third.lock().get());
  EXPECT_FALSE(first.expired());
  EXPECT_FALSE(second.expired());

  dispatch.settled();
  EXPECT_TRUE(first.expired());
  EXPECT_TRUE(second.expired());
  EXPECT_EQ(&dispatch.current(), third.lock().get());
}

} // namespace
} // namespace switchyard::host
