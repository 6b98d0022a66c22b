#include <switchyard/boundary.hpp>
#include <switchyard/bytes.hpp>

#include <plugins/catalog/interface/observers.hpp>
#include <plugins/catalog/store/key.hpp>

#include <gtest/gtest.h>
#include <tests/peer/fake_host.hpp>
#include <tests/peer/fake_journal.hpp>

#include <array>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

namespace switchyard::catalog {
namespace {

/// Another plugin, which notes what it is told.
class Listener {
public:
  struct Told {
    std::uint64_t index;
    bool leads;

    friend bool operator==(const Told&, const Told&) = default;
  };

  [[nodiscard]] sy_catalog_observer entry(const char* tables) {
    sy_catalog_observer entry{};
    entry.struct_size = sizeof entry;
    entry.context = this;
    entry.tables = to_c(tables);
    entry.changed = [](void* context, std::uint64_t index, std::uint32_t leads) {
      static_cast<Listener*>(context)->changed(index, leads != 0);
    };
    return entry;
  }

  /// What it has been told last, once that is so much.
  Told last(std::size_t count) {
    std::unique_lock lock{mutex_};
    const auto enough = [&] { return told_.size() >= count; };
    if (!changed_.wait_for(lock, std::chrono::seconds{60}, enough)) throw Failure{SY_TIMED_OUT, ""};
    return told_.back();
  }

  std::vector<Told> all() {
    const std::lock_guard lock{mutex_};
    return told_;
  }

  std::size_t count() { return all().size(); }

  std::function<void()> meanwhile = [] {}; ///< while it is told

private:
  void changed(std::uint64_t index, bool leads) {
    meanwhile();
    const std::lock_guard lock{mutex_};
    told_.push_back({index, leads});
    changed_.notify_all();
  }

  std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<Told> told_;
};

class ObserversTest : public testing::Test {
protected:
  ObserversTest() {
    registrar.bind = [](void* provider,
                        sy_registration* registration,
                        sy_string key,
                        const void* entry,
                        std::size_t,
                        sy_error* error) {
      auto& test = *static_cast<ObserversTest*>(provider);
      test.bound = registration;
      return at_boundary(error, [&] {
        test.observers.bind(
            view(key), *static_cast<const sy_catalog_observer*>(entry), registration);
      });
    };
    registrar.unbind = [](void* provider, sy_registration* registration) {
      static_cast<ObserversTest*>(provider)->observers.unbind(registration);
    };
    workers.start(Host{host.get()}, "observers", 2);
  }

  ~ObserversTest() override { workers.end(); }

  /// What the operator would be told when it is refused.
  std::string bind(const char* key, Listener& listener, const char* tables) {
    const auto entry = listener.entry(tables);
    std::string why;
    journal.add(registrar, this, key, &entry, sizeof entry, &why);
    return why;
  }

  void write(Table table) { watches.changed(++index, std::vector{Key{table, "a"}.bytes()}); }

  std::deque<Listener> listeners; ///< they outlive the threads that tell them
  peer::FakeHost host;
  peer::FakeJournal journal;
  Watches watches;
  Workers workers;
  std::atomic<std::uint64_t> index = 7; ///< of the state
  Observers observers{
      (host.offer(SY_JOURNAL, journal.table()), Host{host.get()}), watches, workers, [this] {
        return std::optional{index.load()};
      }};
  sy_registrar registrar{};
  sy_registration* bound = nullptr; ///< the last registration
};

TEST_F(ObserversTest, TellsToBeginWithAndOfEachChangeInItsTables) {
  auto& listener = listeners.emplace_back();
  bind("peering", listener, "nodes checks");
  EXPECT_EQ(listener.last(1), (Listener::Told{7, false}));
  write(Table::Kvs);
  write(Table::Checks);
  EXPECT_EQ(listener.last(2), (Listener::Told{9, false}));
  observers.lead(true);
  EXPECT_EQ(listener.last(3), (Listener::Told{9, true}));
  write(Table::Nodes);
  EXPECT_EQ(listener.last(4), (Listener::Told{10, true}));
  EXPECT_EQ(listener.count(), 4U);
}

TEST_F(ObserversTest, TellsOfWhatHappensWhileItTells) {
  auto& listener = listeners.emplace_back();
  listener.meanwhile = [&] {
    if (index < 20) write(Table::Nodes);
  };
  bind("peering", listener, "nodes");
  while (listener.last(1).index < 20)
    std::this_thread::yield();
  EXPECT_EQ(listener.count(), 14U);
}

TEST_F(ObserversTest, TellsThatTheLeadWasLostAlthoughItIsBack) {
  auto& listener = listeners.emplace_back();
  listener.meanwhile = [&] {
    if (listener.count() != 1) return;
    observers.lead(false);
    observers.lead(true);
  };
  observers.lead(true);
  bind("peering", listener, "nodes");
  listener.last(4);
  const std::vector<Listener::Told> twice{{7, false}, {7, true}, {7, false}, {7, true}};
  EXPECT_EQ(listener.all(), twice);
}

TEST_F(ObserversTest, TellsNobodyWhoHasGone) {
  auto& gone = listeners.emplace_back();
  auto& stays = listeners.emplace_back();
  bind("gone", gone, "nodes");
  bind("stays", stays, "nodes");
  gone.last(1);
  stays.last(1);
  journal.remove("gone");
  write(Table::Nodes);
  stays.last(2);
  EXPECT_EQ(gone.count(), 1U);
  while (journal.held() != 0) // the last call is about to return
    std::this_thread::yield();
}

TEST_F(ObserversTest, RefusesWhatItCannotTell) {
  auto& listener = listeners.emplace_back();
  EXPECT_EQ(bind("a", listener, "nodes shelves"), "this catalog has no table 'shelves'");
  EXPECT_EQ(bind("a", listener, "nodes"), "");
  EXPECT_EQ(bind("a", listener, "nodes"), "another observer is called 'a'");
}

TEST_F(ObserversTest, ExchangesOneForAnotherOfTheSameKey) {
  auto& before = listeners.emplace_back();
  auto& after = listeners.emplace_back();
  bind("peering", before, "nodes");
  before.last(1);
  const auto entry = after.entry("nodes");
  const std::array gone{bound};
  const std::array come{sy_binding{bound, to_c("peering"), &entry, sizeof entry}};
  EXPECT_THROW(observers.exchange({}, come), Failure);
  observers.exchange(gone, come);
  after.last(1);
  write(Table::Nodes);
  after.last(2);
  EXPECT_EQ(before.count(), 1U);
}

} // namespace
} // namespace switchyard::catalog
