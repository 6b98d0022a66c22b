// A call that was given up returns after all, and its thread goes on with what it was to do.
#include <host/plugin/instance_interfaces.hpp>
#include <host/plugin/plugin_code.hpp>

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <tests/host/broken_plugins/yard.hpp>

#include <atomic>
#include <future>
#include <memory>
#include <unistd.h>

namespace switchyard::host {
namespace {

using namespace std::chrono_literals;

/// Whoever reads at the descriptor in GATE waits for let_it_return().
class LateReturn : public testing::Test {
protected:
  void SetUp() override {
    ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, gate), 0);
    ::setenv("GATE", std::to_string(gate[0]).c_str(), 1);
    ASSERT_TRUE(patient("anything", [this](sy_error*) {
      // Not set_value_at_thread_exit(): ThreadSanitizer does not see what that orders.
      static thread_local const std::shared_ptr<void> last{
          nullptr, [ends = thread_ends](void*) { ends->set_value(); }};
      return SY_OK;
    }));
  }

  void TearDown() override {
    for (const int end : gate)
      ::close(end);
  }

  void let_it_return() {
    ::shutdown(gate[1], SHUT_WR);
    ASSERT_EQ(ended.wait_for(60s), std::future_status::ready);
  }

  StagedPlugin staged(const std::string& fixture) const {
    const auto path = yard.put(fixture).string();
    return {"late", path, path, "", 1, {}};
  }

  Yard yard;
  const std::shared_ptr<std::promise<void>> thread_ends = std::make_shared<std::promise<void>>();
  const std::future<void> ended = thread_ends->get_future();
  ControlThread control;
  const ControlCaller patient{control, 60s, "late"};
  const ControlCaller hasty{control, 1ms, "late"};
  int gate[2] = {-1, -1};
};

/// Whose crash one at `instruction` would be.
std::string blamed_at(const void* instruction) {
  ucontext_t context{};
#if defined(__x86_64__)
  const std::uintptr_t no_caller = 0;
  context.uc_mcontext.gregs[REG_RSP] = reinterpret_cast<greg_t>(&no_caller);
  context.uc_mcontext.gregs[REG_RIP] = reinterpret_cast<greg_t>(instruction);
#elif defined(__aarch64__)
  context.uc_mcontext.pc = reinterpret_cast<std::uintptr_t>(instruction);
#endif
  const auto place = place_of(context);
  return place ? place->plugin.data() : "";
}

TEST_F(LateReturn, OfDlopenLeavesTheCodeInMemory) {
  const auto plugin = staged("wait_in_constructor");
  const auto code = PluginCode::load(hasty, plugin);
  ASSERT_FALSE(code);
  EXPECT_EQ(code.error().code, RefusalCode::CallHung);
  let_it_return();
  EXPECT_TRUE(is_mapped(plugin.staged));
}

TEST_F(LateReturn, OfDlcloseLeavesTheAddressesToTheNextPlugin) {
  const auto plugin = staged("wait_in_destructor");
  auto code = PluginCode::load(patient, plugin);
  ASSERT_TRUE(code);
  const auto* const instruction = Library::code_of(plugin.staged).bytes.data();
  ASSERT_TRUE(code->unload(hasty));
  code->stay();
  EXPECT_EQ(blamed_at(instruction), "late");
  let_it_return();
  EXPECT_FALSE(is_mapped(plugin.staged));
  EXPECT_EQ(blamed_at(instruction), "");
}

TEST_F(LateReturn, OfQueryMakesNoRegistrar) {
  static constexpr sy_registrar kRefusing{
      .struct_size = sizeof(sy_registrar),
      .reserved = 0,
      .bind = [](auto...) -> sy_status { return SY_CANCELLED; },
      .unbind = [](auto...) {},
      .exchange = nullptr,
      .end_soon = nullptr};
  sy_plugin api{};
  api.query = [](sy_instance* socket, const char*) -> const void* {
    char byte = 0;
    return ::read(*reinterpret_cast<int*>(socket), &byte, 1) == 0 ? &kRefusing : nullptr;
  };
  const ControlApi plugin{hasty, api, reinterpret_cast<sy_instance*>(&gate[0])};
  const InstanceServices services{yard.services, {}, "late", {}};
  InstanceInterfaces interfaces{hasty, plugin, services};
  ASSERT_FALSE(interfaces.provide({{"test.clock/1", 0, true}}));
  let_it_return();

  const std::uint32_t entry = sizeof entry;
  sy_registration* registration = nullptr;
  EXPECT_EQ(
      yard.services.journal.add(
          this, "user", "test.clock/1", "key", &entry, sizeof entry, &registration, nullptr),
      SY_OK);
}

TEST_F(LateReturn, OfEndSoonComesBeforeItIsSaidAgain) {
  static std::atomic<int> told;
  static constexpr sy_registrar kSlow{
      .struct_size = sizeof(sy_registrar),
      .reserved = 0,
      .bind = [](auto...) -> sy_status { return SY_OK; },
      .unbind = [](auto...) {},
      .exchange = nullptr,
      .end_soon =
          [](void* socket, auto...) {
            char byte = 0;
            EXPECT_EQ(::read(*static_cast<int*>(socket), &byte, 1), 0);
            ++told;
          }};
  auto& journal = yard.services.journal;
  const InstanceServices services{yard.services, {}, "late", {}};
  const std::uint32_t entry = sizeof entry;
  sy_registration* registration = nullptr;
  ASSERT_TRUE(journal.attach("test.clock/1", &kSlow, &gate[0]).empty());
  ASSERT_EQ(
      journal.add(
          &services, "late", "test.clock/1", "key", &entry, sizeof entry, &registration, nullptr),
      SY_OK);
  ASSERT_EQ(Journal::enter(registration), SY_OK);

  const sy_plugin api{};
  const ControlApi plugin{hasty, api, nullptr};
  InstanceInterfaces interfaces{hasty, plugin, services};
  told = 0;
  interfaces.end_calls_soon(SY_END_LASTING);
  interfaces.end_calls_soon(SY_END_ALL);
  EXPECT_EQ(control.given_up(), 1U);
  let_it_return();
  EXPECT_EQ(told, 1);
  Journal::leave(registration);
  EXPECT_TRUE(journal.remove_all(&services).empty());
}

} // namespace
} // namespace switchyard::host
