// What a server does when its disk, its state machine or the others let it down.
#include "node_fixture.hpp"

#include <plugins/raft/log/begun_mark.hpp>
#include <plugins/raft/log/posix_disk.hpp>
#include <plugins/raft/log/segment.hpp>
#include <plugins/raft/snapshot/snapshot_store.hpp>
#include <proto/raftwire/answer.hpp>

#include <tests/full_disk.hpp>

#include <array>
#include <filesystem>
#include <fstream>
#include <set>

namespace switchyard::raft {
namespace {

using namespace std::chrono_literals;

/// Other servers that answer nothing until it is too late.
struct Silent final : Node::Network {
  void send(std::vector<Outgoing> requests) override {
    for (auto& request : requests)
      waiting.push_back({request.id, {}, {}, true});
  }

  Time advance(Time) override { return Time::max(); }

  void forget() override { waiting.clear(); }

  std::vector<Outcoming> waiting;
};

/// Another server that agrees to everything, and is asked to lead.
struct Agreeable final : Node::Network {
  void send(std::vector<Outgoing> requests) override {
    if (silent) return;
    std::vector<Outcoming> answers;
    for (const auto& request : requests) {
      if (request.address == slow && std::holds_alternative<Replicate>(request.message)) continue;
      answers.push_back({request.id, answer_to(request.message), {}, false});
    }
    node->answered(answers);
  }

  Time advance(Time) override { return Time::max(); }

  void forget() override {}

  AnswerBody answer_to(const Message& message) {
    if (const auto* vote = std::get_if<raftwire::RequestVoteRequest>(&message)) {
      return raftwire::RequestVoteAnswer{{}, vote->term, true};
    }
    if (const auto* vote = std::get_if<raftwire::PreVoteRequest>(&message)) {
      return raftwire::PreVoteAnswer{{}, vote->term, true};
    }
    if (const auto* entries = std::get_if<Replicate>(&message)) {
      return raftwire::AppendEntriesAnswer{{}, entries->term, 0, true, false};
    }
    if (const auto* heartbeat = std::get_if<Heartbeat>(&message)) {
      return raftwire::AppendEntriesAnswer{{}, heartbeat->term, 0, true, false};
    }
    asked = true;
    return raftwire::TimeoutNowAnswer{};
  }

  Node* node = nullptr;
  std::string slow;                ///< the address of one that answers all but entries
  std::atomic<bool> asked = false; ///< to lead
  std::atomic<bool> silent = false;
};

/// Who sends a snapshot, one byte string for each.
class Leader final : public Requester {
public:
  [[nodiscard]] std::uint32_t loop() const noexcept override { return 0; }

  void answered(std::uint64_t slot, Bytes answer) override {
    const auto frame = raftwire::AnswerExtent{}.scan(answer);
    errors.at(slot).set_value(frame && *frame ? std::string{(*frame)->error} : "no answer");
  }

  void go_ahead(std::uint64_t slot, std::uint64_t receipt) override {
    receipts.at(slot).set_value(receipt);
  }

  std::array<std::promise<std::string>, 2> errors;
  std::array<std::promise<std::uint64_t>, 2> receipts;
};

class RaftTrouble : public RaftNode {
protected:
  /// Before the networks go that it has.
  ~RaftTrouble() override {
    node->end();
    host.on_loop(0, [this] { node->stop_timer(); });
  }

  [[nodiscard]] std::string trouble() const {
    try {
      node->health();
      return {};
    } catch (const Failure& failure) {
      return failure.what();
    }
  }

  [[nodiscard]] std::shared_ptr<const SnapshotFile> snapshot_on_disk() const {
    std::string where;
    return open_latest_snapshot(**open_directory(directory), where).value();
  }

  /// Leads one that agrees to everything; `one` has applied "a".
  void lead_an_agreeable_one(const NodeSettings& with) {
    node = std::make_unique<Node>(Host{host.get()}, metrics, with, agreeable);
    agreeable.node = node.get();
    node->begin(founders(2));
    node->bind(one.machine());
    ASSERT_TRUE(adds_nonvoter("s3"));
    EXPECT_EQ(apply("a"), "1");
  }

  /// True from when the drain is over.
  [[nodiscard]] std::shared_ptr<const std::atomic<bool>> drain() {
    const auto drained = std::make_shared<std::atomic<bool>>(false);
    node->drain([drained] { *drained = true; });
    host.on_loop(0, [] {}); // the core has its call now
    return drained;
  }

  Silent silent;
  Agreeable agreeable;
};

/// Requests of before time out when the next core, which numbers its own alike, does not know them.
TEST_F(RaftTrouble, ForgetsWhomItHasAskedBeforeItGoesOnAlone) {
  node = std::make_unique<Node>(Host{host.get()}, metrics, settings(), silent);
  node->begin(founders(3));
  host.advance(10 * kSecond);
  ASSERT_TRUE(comes([&] {
    bool any = false;
    host.on_loop(0, [&] { any = !silent.waiting.empty(); });
    return any;
  }));
  node->recover();
  host.on_loop(0, [this] { node->answered(std::exchange(silent.waiting, {})); });
  EXPECT_TRUE(adds_nonvoter("s4"));
}

TEST_F(RaftTrouble, FoundsAClusterWhereThatWasInterrupted) {
  const auto disk = open_directory(directory).value();
  ASSERT_TRUE(BallotFile::open(*disk)->save({1, {}}));
  make();
  node->begin(founders(1));
  EXPECT_TRUE(adds_nonvoter("s2"));
}

TEST_F(RaftTrouble, SaltsEachLogAnew) {
  std::set<std::string> headers;
  for (int log = 0; log < 2; ++log) {
    make();
    node->begin(founders(1));
    restart();
    const auto file = std::filesystem::path{directory} / segment_name(1);
    std::string header(kSegmentHeaderSize, '\0');
    ASSERT_TRUE(std::ifstream{file}.read(header.data(), kSegmentHeaderSize));
    headers.insert(header);
    std::filesystem::remove(file);
    std::filesystem::remove(file.parent_path() / "ballot");
    std::filesystem::remove(file.parent_path() / begun_mark_name(1));
  }
  EXPECT_EQ(headers.size(), 2U);
}

TEST_F(RaftTrouble, KeepsAndNamesASnapshotWithADamagedEnd) {
  lead_with_one();
  ASSERT_EQ(begin_call(Call::Restore{file_of("another book"), 0}).get().status, SY_OK);
  EXPECT_EQ(apply("b"), "2");
  restart();
  const auto name = snapshot_on_disk()->name();
  const auto file = std::filesystem::path{directory} / name;
  std::filesystem::resize_file(file, std::filesystem::file_size(file) - 1);
  EXPECT_THAT([&] { node->begin({}); }, testing::ThrowsMessage<Failure>(testing::HasSubstr(name)));
  EXPECT_TRUE(std::filesystem::exists(file));
}

/// It would vote again in a term in which it has.
TEST_F(RaftTrouble, DoesNotStartWithoutItsBallotBesideASnapshotEither) {
  lead_with_one();
  const auto ballot = std::filesystem::path{directory} / "ballot";
  const auto kept = ballot.string() + ".kept";
  const auto is_refused = [&] {
    restart();
    std::filesystem::rename(ballot, kept);
    EXPECT_THAT(
        [&] { node->begin({}); },
        testing::ThrowsMessage<Failure>(testing::HasSubstr("record of term and vote")));
    restart();
    std::filesystem::rename(kept, ballot);
  };
  ASSERT_EQ(begin_call(Call::Snapshot{}).get().status, SY_OK);
  is_refused();

  node->begin({});
  node->bind(two.machine());
  ASSERT_TRUE(comes([&] { return two.is_placed(); }));
  ASSERT_TRUE(adds_nonvoter("s3"));
  ASSERT_EQ(begin_call(Call::Restore{file_of("another book"), 0}).get().status, SY_OK);
  is_refused();
}

TEST_F(RaftTrouble, IsNotWellWhileASegmentIsAway) {
  lead_with_one();
  const auto segment = std::filesystem::path{directory} / segment_name(1);
  const auto away = std::filesystem::path{directory} / "away";
  std::filesystem::rename(segment, away);
  const auto health = [&] { node->health(); };
  const auto says_so =
      testing::ThrowsMessage<Failure>(testing::HasSubstr(segment_name(1) + " has been removed"));
  EXPECT_THAT(health, says_so);
  std::filesystem::copy_file(away, segment);
  EXPECT_THAT(health, says_so);
  std::filesystem::rename(away, segment);
  EXPECT_NO_THROW(node->health());
}

TEST_F(RaftTrouble, PromisesNothingOfALogThatHasGoneWithoutASnapshot) {
  lead_with_one();
  restart();
  std::filesystem::remove(std::filesystem::path{directory} / segment_name(1));
  EXPECT_THAT(
      [&] { node->begin({}); },
      testing::ThrowsMessage<Failure>(testing::EndsWith("restore a backup")));
}

TEST_F(RaftTrouble, BeginsWithoutItsLogOnlyWhenToldToAndSaysThatItHasGone) {
  lead_with_one();
  ASSERT_EQ(begin_call(Call::Snapshot{}).get().status, SY_OK);
  restart();
  std::filesystem::resize_file(std::filesystem::path{directory} / segment_name(1), 0);
  const auto mark = std::filesystem::path{directory} / begun_mark_name(1);
  EXPECT_THAT(
      [&] { node->begin({}); },
      testing::ThrowsMessage<Failure>(testing::EndsWith("remove " + mark.string())));
  restart();
  std::filesystem::remove(mark);
  node->begin({});
  EXPECT_THAT(host.lines(), testing::Contains(testing::HasSubstr(segment_name(1) + " at 0")));
  EXPECT_THAT(host.lines(), testing::Contains(testing::HasSubstr("the log has gone")));
}

TEST_F(RaftTrouble, ReplacesASnapshotThatCannotBeReadOnceThereIsAnEntryBehindIt) {
  lead_with_one();
  ASSERT_EQ(begin_call(Call::Snapshot{}).get().status, SY_OK);
  const auto damaged = snapshot_on_disk()->meta();
  node->cannot_read(damaged);
  EXPECT_THAT(trouble(), testing::HasSubstr("cannot be read"));
  EXPECT_EQ(begin_call(Call::Snapshot{}).get().status, SY_RAFT_NOT_NOW);
  EXPECT_EQ(apply("b"), "2");
  EXPECT_TRUE(comes([&] { return trouble().empty() && node->snapshot_of(damaged) == nullptr; }));

  wait_for_files(); // the one before has been removed
  const auto next = snapshot_on_disk()->meta();
  EXPECT_EQ(apply("c"), "3");
  node->cannot_read(next);
  EXPECT_TRUE(comes([&] { return trouble().empty() && node->snapshot_of(next) == nullptr; }));
}

TEST_F(RaftTrouble, TakesNoCommandUntilItsStateMachineHasTheRestoredState) {
  lead_with_one();
  std::future<Ended> restored;
  std::future<Ended> early;
  {
    const std::lock_guard unanswered{one.asked};
    restored = begin_call(Call::Restore{file_of("another book"), 100});
    ASSERT_TRUE(comes([&] { return one.restored().second > 100; }));
    early = begin_call(Call::Propose{"b", {}});
    host.on_loop(0, [] {}); // it has been decided now
  }
  EXPECT_EQ(early.get().status, SY_RAFT_TRANSFERRING);
  EXPECT_EQ(restored.get().status, SY_OK);
  EXPECT_EQ(apply("c"), "2");
}

TEST_F(RaftTrouble, AppliesNothingToAStateMachineThatHasNotKeptASnapshot) {
  lead_with_one();
  one.keeps = false;
  auto restored = begin_call(Call::Restore{file_of("another book"), 0});
  ASSERT_EQ(restored.wait_for(60s), std::future_status::ready);
  EXPECT_THAT(restored.get().error, testing::HasSubstr("this server applies nothing more"));
  EXPECT_THAT(trouble(), testing::HasSubstr("has not kept the snapshot"));
  EXPECT_THAT(one.written(), testing::ElementsAre("a"));

  restart(); // now there is room again
  one.keeps = true;
  node->begin({});
  node->bind(one.machine());
  EXPECT_TRUE(adds_nonvoter("s3"));
  EXPECT_EQ(apply("b"), "2");
  EXPECT_EQ(one.restored().first, "another book");
}

TEST_F(RaftTrouble, TakesNoStateMachineOfAnotherLogWhenThisOneHasGrown) {
  one.persistent = true;
  lead_with_one();
  for (const auto* command : {"b", "c", "d"})
    apply(command);
  restart();
  std::filesystem::remove_all(directory);
  node->begin(founders(1));
  node->bind(one.machine());
  ASSERT_TRUE(comes([&] { return !trouble().empty(); }));
  EXPECT_THAT(trouble(), testing::HasSubstr("but the log ends at"));
  for (int number = 2; number < 12; ++number)
    ASSERT_TRUE(adds_nonvoter("s" + std::to_string(number)));

  restart();
  node->begin({});
  node->bind(one.machine());
  ASSERT_TRUE(comes([&] { return !trouble().empty(); }));
  EXPECT_THAT(trouble(), testing::HasSubstr("was once beyond the end of the log"));

  restart();
  node->begin({});
  node->bind(two.machine());
  ASSERT_TRUE(comes([&] { return two.is_placed(); }));
  for (const auto& file : std::filesystem::directory_iterator{directory})
    EXPECT_THAT(file.path().filename().string(), testing::Not(testing::StartsWith("foreign-")));
}

TEST_F(RaftTrouble, PutsNoStateInTheLogsPlaceThatNobodyHasRead) {
  lead_with_one();
  one.says = SY_INTERNAL;
  static_cast<void>(begin_call(Call::Propose{"b", {}}));
  EXPECT_TRUE(comes([&] { return !trouble().empty(); }));
  EXPECT_EQ(begin_call(Call::Restore{file_of("no book"), 0}).get().status, SY_AGAIN);

  restart();
  one.says = SY_OK;
  node->begin({});
  node->bind(one.machine());
  EXPECT_TRUE(adds_nonvoter("s3"));
  EXPECT_EQ(apply("c"), "3");
  EXPECT_THAT(one.written(), testing::ElementsAre("a", "b", "c"));

  std::promise<void> idle;
  node->files().post([until = idle.get_future().share()] { until.wait(); });
  auto restored = begin_call(Call::Restore{file_of("no book"), 0});
  host.on_loop(0, [] {}); // the core has the call now
  node->unbind(one.registration());
  idle.set_value();
  EXPECT_EQ(restored.get().status, SY_AGAIN);
}

TEST_F(RaftTrouble, GivesABatchThatWasGivenUpToTheNextStateMachine) {
  lead_with_one();
  one.applies = false;
  one.dawdles = true;
  auto applied = begin_call(Call::Propose{"b", {}});
  ASSERT_TRUE(comes([&] { return one.applies.load(); }));
  node->unbind(one.registration());
  node->bind(two.machine());
  EXPECT_EQ(applied.get().result, "2");
  EXPECT_THAT(two.written(), testing::ElementsAre("a", "b"));
}

TEST_F(RaftTrouble, EndsWithoutWaitingForABatch) {
  lead_with_one();
  one.applies = false;
  one.dawdles = true;
  auto applied = begin_call(Call::Propose{"b", {}});
  ASSERT_TRUE(comes([&] { return one.applies.load(); }));
  node->let_go(); // as in a swap of raft that is undone
  EXPECT_EQ(applied.get().status, SY_CANCELLED);
  one.dawdles = false;
  node->begin({});
  EXPECT_TRUE(adds_nonvoter("s3"));
  EXPECT_EQ(apply("c"), "3");
}

TEST_F(RaftTrouble, KeepsNoSnapshotThatWasCutShortWhateverTheStateMachineSays) {
  lead_with_one();
  ASSERT_EQ(begin_call(Call::Snapshot{}).get().status, SY_OK);
  const auto whole = snapshot_on_disk()->meta();
  EXPECT_EQ(apply("b"), "2");
  one.writes = false;
  one.dawdles = true;
  static_cast<void>(begin_call(Call::Snapshot{}));
  ASSERT_TRUE(comes([&] { return one.writes.load(); }));
  node->let_go();
  EXPECT_EQ(snapshot_on_disk()->meta(), whole);
}

TEST_F(RaftTrouble, NorAStateThatWasRestoredInPart) {
  lead_with_one();
  ASSERT_EQ(begin_call(Call::Snapshot{}).get().status, SY_OK);
  two.dawdles = true;
  auto* gone = one.registration();
  node->exchange(std::span{&gone, 1}, two.machine());
  ASSERT_TRUE(comes([&] { return two.applies.load(); }));
  node->let_go();
  EXPECT_EQ(two.restored().second, 0U);
}

TEST_F(RaftTrouble, GoesOnInsteadOfWaitingForAStateMachineThatDoesNotReturn) {
  auto impatient = settings();
  impatient.quiet_limit = 0s;
  lead_an_agreeable_one(impatient);
  const auto refused_beside = [&](auto call, std::mutex& in, std::atomic<bool>& begun) {
    const std::lock_guard held{in};
    begun = false;
    auto ended = begin_call(std::move(call));
    EXPECT_TRUE(comes([&] { return begun.load(); }));
    EXPECT_THROW(static_cast<void>(node->quiet()), Failure);
    host.on_loop(0, [this] { node->go_on(); });
    return ended;
  };
  EXPECT_EQ(refused_beside(Call::Propose{"b", {}}, one.busy, one.applies).get().result, "2");
  EXPECT_EQ(refused_beside(Call::Snapshot{}, one.writing, one.writes).get().status, SY_OK);
  EXPECT_EQ(trouble(), "");
}

TEST_F(RaftTrouble, PassesNoCommandOverForAStateMachineThatSaysMoreThanItHasRestored) {
  lead_with_one();
  one.boasts = 1000;
  const auto restored = begin_call(Call::Restore{file_of("another book"), 0}).get();
  EXPECT_THAT(restored.error, testing::HasSubstr("after it has restored a snapshot of entry"));

  two.boasts = 1;
  auto* gone = one.registration();
  node->exchange(std::span{&gone, 1}, two.machine());
  ASSERT_TRUE(comes([&] { return !trouble().empty(); }));
  EXPECT_THAT(trouble(), testing::HasSubstr("after it has restored a snapshot of entry"));

  EXPECT_TRUE(adds_nonvoter("s3")); // the log is as long as it says
  restart();
  node->begin({});
  node->bind(two.machine());
  ASSERT_TRUE(comes([&] { return !trouble().empty(); }));
  EXPECT_THAT(trouble(), testing::HasSubstr("not the log it was made from"));
}

TEST_F(RaftTrouble, TakesACancelThatNobodyHasAskedForAsAFailure) {
  lead_with_one();
  one.says = SY_CANCELLED;
  static_cast<void>(begin_call(Call::Propose{"b", {}}));
  EXPECT_TRUE(comes([&] { return !trouble().empty(); }));
}

TEST_F(RaftTrouble, KeepsTheOnlySnapshotWhenTheSameIsAskedForAgain) {
  one.persistent = true;
  lead_with_one();
  EXPECT_EQ(begin_call(Call::Snapshot{}).get().status, SY_OK);
  EXPECT_EQ(begin_call(Call::Snapshot{}).get().status, SY_OK);
  wait_for_files(); // what was to be removed has been
  restart();
  EXPECT_NE(snapshot_on_disk(), nullptr);
}

/// The core sends what it knows of, and hears of a snapshot only once the state machine is as far
/// on its own disk.
TEST_F(RaftTrouble, HasTheSnapshotThatItSendsUntilTheNextOneIsSent) {
  one.persistent = true;
  lead_with_one();
  ASSERT_EQ(begin_call(Call::Snapshot{}).get().status, SY_OK);
  node->durable(one.restored().second);
  const auto first = snapshot_on_disk()->meta();
  EXPECT_EQ(apply("b"), "2");
  ASSERT_EQ(begin_call(Call::Snapshot{}).get().status, SY_OK);
  EXPECT_NE(node->snapshot_of(first), nullptr);
  node->durable(one.restored().second);
  EXPECT_EQ(node->snapshot_of(first), nullptr);
}

/// Or one that is always more than the threshold behind would never have the log cut.
TEST_F(RaftTrouble, WaitsTwiceAsLongAfterASnapshotThatTheStateMachineHasNotReached) {
  auto eager = settings();
  eager.snapshot_threshold = 10;
  one.persistent = true;
  lead_an_agreeable_one(eager);
  const auto commands_until_the_next = [&] {
    apply("b");
    EXPECT_EQ(begin_call(Call::Snapshot{}).get().status, SY_OK);
    const int before = one.captures;
    int commands = 0;
    for (; one.captures == before && commands < 100; ++commands)
      apply("c"); // which may end before the capture behind it
    return commands;
  };
  EXPECT_EQ(begin_call(Call::Snapshot{}).get().status, SY_OK);
  EXPECT_THAT(commands_until_the_next(), testing::AnyOf(20, 21));
  node->durable(UINT64_MAX);
  EXPECT_THAT(commands_until_the_next(), testing::AnyOf(10, 11));
}

class RaftTroubleWithoutPatience : public RaftTrouble {
protected:
  [[nodiscard]] NodeSettings settings() const override {
    auto impatient = RaftTrouble::settings();
    impatient.apply_limit = {};
    return impatient;
  }
};

TEST_F(RaftTroubleWithoutPatience, IsNotWellWhileItsStateMachineDoesNotReturn) {
  lead_with_one();
  EXPECT_TRUE(comes([&] { return trouble().empty(); }));
  std::unique_lock busy{one.busy};
  one.applies = false;
  auto applied = begin_call(Call::Propose{"b", {}});
  ASSERT_TRUE(comes([&] { return one.applies.load(); }));
  EXPECT_THAT(trouble(), testing::HasSubstr("the state machine has not returned"));
  busy.unlock();
  EXPECT_EQ(applied.get().result, "2");
  EXPECT_TRUE(comes([&] { return trouble().empty(); })); // once our `done` has returned
}

/// Beside a caller whose `done` does not return before the test ends, or lets it.
class RaftTroubleWithACaller : public RaftTrouble {
protected:
  void TearDown() override {
    let_it_return();
    node->end(); // while `hangs` is there
  }

  void let_it_return() {
    hangs = false;
    hangs.notify_all();
  }

  /// As the only voter: any call may be too slow, and it must have nobody to give way to.
  void lead_without_patience() {
    auto impatient = settings();
    impatient.apply_limit = 0s;
    node = std::make_unique<Node>(Host{host.get()}, metrics, impatient, agreeable);
    agreeable.node = node.get();
    node->begin(founders(1));
    node->bind(one.machine());
    ASSERT_TRUE(adds_nonvoter("s2"));
  }

  template <class What>
  void hang_in_the_end_of(What what) {
    const auto done = [](void* context, sy_status, std::uint64_t, sy_bytes, const sy_error*) {
      auto& flag = *static_cast<std::atomic<bool>*>(context);
      flag = true;
      flag.wait(true);
    };
    ASSERT_EQ(node->call({std::move(what), node->now() + 1h, done, &hangs}), SY_OK);
    ASSERT_TRUE(comes([this] { return hangs.load(); }));
  }

  std::atomic<bool> hangs = false;
};

TEST_F(RaftTroubleWithACaller, IsNotWellWhileItHangs) {
  lead_without_patience();
  hang_in_the_end_of(Call::Propose{"a", {}});
  EXPECT_THAT(trouble(), testing::HasSubstr("has not returned from being told the end of a call"));
  let_it_return();
  EXPECT_EQ(apply("b"), "2");
  EXPECT_TRUE(comes([&] { return trouble().empty(); }));
}

TEST_F(RaftTroubleWithACaller, LetsAnotherServerLeadWhileItHangs) {
  lead_without_patience();
  hang_in_the_end_of(Call::Propose{"a", {}});
  const ServerChange promotion{ServerChange::Kind::AddVoter, "s2", "s2:1", 0};
  static_cast<void>(begin_call(promotion));
  EXPECT_TRUE(comes([&] { // it may have tried while it was alone, and does not again at once
    host.advance(kSecond / 10);
    host.settle();
    return agreeable.asked.load();
  }));
}

TEST_F(RaftTroubleWithACaller, RefusesAHandOverWhileItHangs) {
  auto impatient = settings();
  impatient.quiet_limit = 0s;
  lead_an_agreeable_one(impatient);
  hang_in_the_end_of(Call::Snapshot{});
  const auto refusal = [this] {
    try {
      static_cast<void>(node->quiet());
      return std::string{};
    } catch (const Failure& failure) {
      return std::string{failure.what()};
    }
  };
  // Without patience it may first be refused for a write that is about to end.
  EXPECT_TRUE(comes([&] { return refusal().find("told the end of a call") != std::string::npos; }));
  host.on_loop(0, [this] { node->go_on(); });
  EXPECT_EQ(apply("b"), "2");
}

/// Commands that take 1000 bytes of the log, of which ten make `snapshot_bytes`.
class RaftLargeCommands : public RaftTrouble {
protected:
  [[nodiscard]] NodeSettings settings() const override {
    auto tight = RaftTrouble::settings();
    tight.snapshot_bytes = 10'000;
    return tight;
  }

  /// The log has such commands at its end, and a snapshot behind the last.
  void lead() {
    lead_with_one();
    fill_and_take_snapshot();
  }

  void fill_and_take_snapshot() {
    apply_large(40);
    EXPECT_EQ(begin_call(Call::Snapshot{}).get().status, SY_OK);
  }

  void apply_large(int count) {
    while (count-- > 0)
      apply(std::string(1000 - kRecordHeaderSize, 'x'));
  }

  /// Or one more, for a command may end before the capture behind it.
  int commands_until_a_snapshot() {
    const int before = one.captures;
    int commands = 0;
    for (; one.captures == before && commands < 100; ++commands)
      apply_large(1);
    return commands;
  }

  [[nodiscard]] std::uint64_t entries_kept() const {
    std::uint64_t kept = 0;
    const auto tell = [](void* context, const sy_raft_state* state) {
      *static_cast<std::uint64_t*>(context) = state->last_index + 1 - state->first_index;
    };
    EXPECT_EQ(node->state(tell, &kept), SY_OK);
    return kept;
  }
};

TEST_F(RaftLargeCommands, BringASnapshotByTheirBytesAndFewAreKept) {
  lead();
  EXPECT_EQ(entries_kept(), 10U);
  EXPECT_THAT(commands_until_a_snapshot(), testing::AnyOf(10, 11));
}

TEST_F(RaftLargeCommands, AreKeptForAFollowerThatAnswersAsFarAsTheirCountAllows) {
  auto counted = settings();
  counted.trailing_entries = 25;
  agreeable.slow = "s3:1";
  lead_an_agreeable_one(counted);
  fill_and_take_snapshot();
  EXPECT_EQ(entries_kept(), 25U);
}

TEST_F(RaftLargeCommands, MayTakeAsMuchAsTheSnapshot) {
  one.state.assign(30'000, 's');
  lead();
  EXPECT_EQ(entries_kept(), 30U);
  EXPECT_THAT(commands_until_a_snapshot(), testing::AnyOf(30, 31));
}

TEST_F(RaftLargeCommands, CountOnAfterARestartThatDoesNotApplyThemAgain) {
  one.persistent = true;
  lead();
  node->durable(UINT64_MAX);
  apply_large(6);
  restart();
  node->begin({});
  node->bind(one.machine());
  ASSERT_TRUE(adds_nonvoter("s4"));
  EXPECT_THAT(commands_until_a_snapshot(), testing::AnyOf(4, 5));
}

/// No state machine says durable() of an entry that is no command.
TEST_F(RaftTrouble, WaitsForNoMoreThanTheLastCommandOfASnapshot) {
  one.persistent = true;
  lead_with_one();
  EXPECT_TRUE(adds_nonvoter("s3"));
  ASSERT_EQ(begin_call(Call::Snapshot{}).get().status, SY_OK);
  const auto taken = snapshot_on_disk()->meta();
  const auto last_command = one.restored().second;
  ASSERT_GT(taken.index, last_command);
  node->durable(last_command - 1);
  EXPECT_EQ(node->snapshot_of(taken), nullptr);
  node->durable(last_command);
  EXPECT_NE(node->snapshot_of(taken), nullptr);
}

TEST_F(RaftTrouble, RestoresNoSnapshotThatEndsInEntriesWhichTheStateMachineIsNotGiven) {
  one.persistent = true;
  lead_with_one();
  EXPECT_TRUE(adds_nonvoter("s3"));
  EXPECT_TRUE(adds_nonvoter("s4"));
  ASSERT_EQ(begin_call(Call::Snapshot{}).get().status, SY_OK);
  ASSERT_GT(snapshot_on_disk()->meta().index, one.restored().second);

  node->unbind(one.registration()); // as in a swap: the entries are in memory
  node->bind(one.machine());
  EXPECT_EQ(begin_call(Call::Barrier{}).get().status, SY_OK);
  restart(); // and on the disk
  node->begin({});
  node->bind(one.machine());
  EXPECT_TRUE(adds_nonvoter("s5"));
  EXPECT_EQ(apply("b"), "2");
  EXPECT_EQ(one.restored().first, "");
}

TEST_F(RaftTrouble, RestoresASnapshotOfWhichTheStateMachineLacksOneCommand) {
  one.persistent = two.persistent = true;
  lead_with_one();
  EXPECT_TRUE(adds_nonvoter("s3"));
  node->unbind(one.registration());
  node->bind(two.machine());
  EXPECT_EQ(apply("b"), "2");
  EXPECT_TRUE(adds_nonvoter("s4"));
  ASSERT_EQ(begin_call(Call::Snapshot{}).get().status, SY_OK);
  const auto taken = snapshot_on_disk()->meta();

  node->unbind(two.registration());
  node->bind(one.machine());
  EXPECT_EQ(begin_call(Call::Barrier{}).get().status, SY_OK);
  EXPECT_THAT(one.restored(), testing::Pair("book", taken.index));
}

TEST_F(RaftTrouble, WaitsForNoStateMachineWhenTheSnapshotThatItSendsIsDamaged) {
  one.persistent = true;
  lead_with_one();
  ASSERT_EQ(begin_call(Call::Snapshot{}).get().status, SY_OK);
  node->durable(one.restored().second);
  const auto damaged = snapshot_on_disk()->meta();
  node->cannot_read(damaged);
  EXPECT_TRUE(adds_nonvoter("s3"));
  ASSERT_TRUE(comes([&] { return trouble().empty(); }));
  EXPECT_EQ(node->snapshot_of(damaged), nullptr);

  wait_for_files(); // the one before has been removed
  const auto next = snapshot_on_disk()->meta();
  EXPECT_EQ(apply("b"), "2");
  ASSERT_EQ(begin_call(Call::Snapshot{}).get().status, SY_OK);
  EXPECT_NE(node->snapshot_of(next), nullptr);
  node->cannot_read(next);
  EXPECT_EQ(node->snapshot_of(next), nullptr);
}

TEST_F(RaftTrouble, LetsAnotherServerLeadWhenItCanApplyNothing) {
  lead_an_agreeable_one(settings());
  std::promise<void> idle; // also when it is a disk that the thread of the files waits for
  node->files().post([until = idle.get_future().share()] { until.wait(); });
  one.says = SY_INTERNAL;
  static_cast<void>(begin_call(Call::Propose{"b", {}}));
  EXPECT_TRUE(comes([&] { return agreeable.asked.load(); }));
}

TEST_F(RaftTrouble, TakesNoSnapshotOfAStateMachineThatHasJustFailed) {
  lead_with_one();
  std::future<Ended> snapshot;
  {
    const std::lock_guard applying{one.busy};
    one.applies = false;
    one.says =
        SY_REVOKED; // a failure as any other, although the journal says so of one that leaves
    static_cast<void>(begin_call(Call::Propose{"b", {}}));
    ASSERT_TRUE(comes([&] { return one.applies.load(); }));
    snapshot = begin_call(Call::Snapshot{});
    EXPECT_EQ(begin_call(Call::Transfer{"nobody"}).get().status, SY_INVALID) << "behind that one";
  }
  const auto ended = snapshot.get();
  EXPECT_EQ(ended.status, SY_INTERNAL);
  EXPECT_THAT(ended.error, testing::HasSubstr("no such command"));
  EXPECT_NE(trouble(), "");
}

TEST_F(RaftTrouble, CanBeAskedAgainToFoundACluster) {
  make();
  node->begin({});
  {
    const FullDisk full;
    EXPECT_THROW(node->bootstrap(founders(1)), Failure);
  }
  EXPECT_EQ(trouble(), "");
  node->bootstrap(founders(1));
  EXPECT_TRUE(adds_nonvoter("s2"));
}

TEST_F(RaftTrouble, AcknowledgesNothingOnceItsDiskHasFailed) {
  lead_with_one();
  {
    const FullDisk full;
    EXPECT_EQ(begin_call(Call::Propose{"b", {}}).get().status, SY_RAFT_UNKNOWN);
  }
  EXPECT_EQ(role(), SY_RAFT_FOLLOWER);
  EXPECT_THAT(trouble(), testing::HasSubstr("the disk has failed"));
  const auto next = begin_call(Call::Propose{"c", {}}).get(); // though there is room again
  EXPECT_EQ(next.status, SY_INTERNAL);
  EXPECT_THAT(next.error, testing::HasSubstr("until it is started again"));
  EXPECT_EQ(begin_call(Call::Snapshot{}).get().status, SY_INTERNAL);
  EXPECT_THROW(node->recover(), Failure) << "the others may well have a leader";
  EXPECT_THAT(one.written(), testing::ElementsAre("a"));

  restart();
  node->begin({});
  node->bind(one.machine());
  EXPECT_TRUE(adds_nonvoter("s3"));
  EXPECT_EQ(apply("d"), "2");
}

/// The end of the file was told when nobody listened.
TEST_F(RaftTrouble, TakesCallsAgainWhenItGoesOnAfterAStateHasCome) {
  lead_with_one();
  std::promise<void> idle;
  node->files().post([until = idle.get_future().share()] { until.wait(); });
  auto restored = begin_call(Call::Restore{file_of("another book"), 0});
  host.on_loop(0, [] {}); // the core has the call now
  static_cast<void>(node->quiet());
  idle.set_value();
  wait_for_files(); // its one piece is copied
  wait_for_files(); // no other follows
  wait_for_files(); // its end is told
  host.on_loop(0, [this] { node->go_on(); });
  EXPECT_EQ(restored.get().status, SY_AGAIN);
  EXPECT_EQ(apply("b"), "2");
}

TEST_F(RaftTrouble, DrainsWithoutAStateThatNobodyElseWouldGet) {
  lead_with_one();
  std::unique_lock busy{one.busy};
  one.applies = false;
  auto restored = begin_call(Call::Restore{file_of("another book"), 0});
  EXPECT_TRUE(comes([&] { return one.applies.load(); }));
  std::promise<void> drained;
  node->drain([&] { drained.set_value(); });
  busy.unlock();
  drained.get_future().wait();
  EXPECT_EQ(restored.get().status, SY_RAFT_TRANSFERRING);
  EXPECT_EQ(begin_call(Call::Restore{file_of("a third book"), 0}).get().status, SY_AGAIN);
  EXPECT_EQ(apply("b"), "2");
}

TEST_F(RaftTrouble, HandsNothingOverWhileAStateIsOnItsWay) {
  lead_an_agreeable_one(settings());
  agreeable.silent = true;
  auto restored = begin_call(Call::Restore{file_of("another book"), 100});
  ASSERT_TRUE(comes([&] { return one.restored().second > 100; }));

  const auto drained = drain();
  EXPECT_NE(begin_call(Call::Transfer{"nobody"}).get().status, SY_RAFT_TRANSFERRING);
  EXPECT_FALSE(*drained);
  EXPECT_TRUE(comes([&] { // until its lease has run out
    host.advance(kSecond);
    return drained->load();
  }));
  EXPECT_NE(restored.get().status, SY_OK);
}

TEST_F(RaftTrouble, IsNotReplacedWhileAStateIsOnItsWay) {
  lead_an_agreeable_one(settings());
  agreeable.silent = true;
  const auto restored = begin_call(Call::Restore{file_of("another book"), 100});
  ASSERT_TRUE(comes([&] { return one.restored().second > 100; }));

  EXPECT_THAT(
      [&] { node->step_aside(); },
      testing::ThrowsMessage<Failure>(testing::HasSubstr("is being restored")));
}

/// Its state machine is slow with a command.
class RaftBehindWithACommand : public RaftTrouble {
protected:
  ~RaftBehindWithACommand() override { one.dawdles = false; }

  void fall_behind(std::chrono::nanoseconds commands_limit) {
    auto with = settings();
    with.commands_limit = commands_limit;
    with.core.election_timeout = 60ms;
    lead_an_agreeable_one(with);
    one.applies = false;
    one.dawdles = true;
    slow = begin_call(Call::Propose{"b", {}});
    ASSERT_TRUE(comes([&] { return one.applies.load(); }));
  }

  void expect_refusal() {
    EXPECT_THAT(
        [&] { node->step_aside(); },
        testing::ThrowsMessage<Failure>(testing::HasSubstr("commands are still under way")));
  }

  std::future<Ended> slow;
};

TEST_F(RaftBehindWithACommand, StepsAsideOnceItIsApplied) {
  fall_behind(2min);
  auto aside = std::async(std::launch::async, [&] { node->step_aside(); });
  const sy_raft_done unheard = [](void*, sy_status, std::uint64_t, sy_bytes, const sy_error*) {};
  EXPECT_TRUE(comes([&] {
    return node->call({Call::Verify{}, node->now() + 1h, unheard, nullptr}) == SY_CANCELLED;
  }));
  one.dawdles = false;
  EXPECT_EQ(aside.wait_for(1min), std::future_status::ready);
  EXPECT_NO_THROW(aside.get());
  EXPECT_EQ(slow.get().result, "2");
}

TEST_F(RaftBehindWithACommand, RefusesAHandOverAndGoesOn) {
  fall_behind(0s);
  expect_refusal();
  one.dawdles = false;
  EXPECT_EQ(slow.get().result, "2");
  EXPECT_EQ(apply("c"), "3");
}

TEST_F(RaftBehindWithACommand, GivesItUpToWhoInsists) {
  fall_behind(0s);
  expect_refusal();
  node->step_aside();
  static_cast<void>(node->quiet());
  node->let_go();
  EXPECT_THAT(slow.get().error, testing::HasSubstr("unknown"));
}

TEST_F(RaftBehindWithACommand, RefusesAgainAMinuteLater) {
  fall_behind(0s);
  expect_refusal();
  host.advance(60 * kSecond);
  expect_refusal();
}

TEST_F(RaftTrouble, HandsOverHoweverManyCallsWait) {
  auto few = settings();
  few.core.calls_max = 1;
  lead_an_agreeable_one(few);
  agreeable.silent = true;
  const auto waits = begin_call(Call::Barrier{});
  host.on_loop(0, [] {});
  EXPECT_FALSE(*drain());
}

TEST_F(RaftTrouble, DrainsOnlyAfterATransferThatHasBegun) {
  lead_an_agreeable_one(settings());
  agreeable.silent = true;
  auto transfer = begin_call(Call::Transfer{"s2"});
  const auto drained = drain();
  EXPECT_FALSE(*drained);
  EXPECT_TRUE(comes([&] {
    host.advance(kSecond);
    return drained->load();
  }));
  EXPECT_NE(transfer.get().status, SY_OK);
}

TEST_F(RaftTrouble, TellsWhoWaitsForASnapshotThatNoStateMachineHasComeToItsPlace) {
  lead_with_one();
  restart();
  std::filesystem::remove_all(directory); // so it is of another log
  node->begin({});
  std::unique_lock asked{one.asked};
  node->bind(one.machine());
  auto snapshot = begin_call(Call::Snapshot{});
  host.on_loop(0, [] {});
  asked.unlock();
  ASSERT_EQ(snapshot.wait_for(60s), std::future_status::ready);
  EXPECT_THAT(snapshot.get().error, testing::HasSubstr("but the log ends at"));
}

/// A server to which "s2" sends snapshots.
class RaftReceiving : public RaftTrouble {
protected:
  RaftReceiving() {
    request.header = {raftwire::kProtocolVersion, raftwire::HeaderForm::New, "s2", "s2:1"};
    request.term = request.last_term = 2;
    request.leader = "s2:1";
    request.last_index = 9;
    request.configuration = members;
    request.configuration_index = 1;
    request.size = 6;
  }

  void begin_with(Book& book) {
    node->begin({});
    node->bind(book.machine());
    EXPECT_TRUE(comes([&] { return book.is_placed(); }));
  }

  /// Returns once its file is whole.
  void send(std::size_t slot, std::string_view book) {
    node->receive({{leader, slot, request}});
    const auto receipt = leader->receipts.at(slot).get_future().get();
    const auto bytes = std::as_bytes(std::span{book});
    node->receive_snapshot(receipt, {bytes.begin(), bytes.end()}, [] {});
    node->end_snapshot(receipt, true);
    wait_for_files();
  }

  /// "a", "b" and "c" as the first of the log, and committed.
  void send_entries(std::uint64_t term) {
    raftwire::AppendEntriesRequest entries{};
    entries.header = request.header;
    entries.term = term;
    entries.commit_index = 3;
    for (const auto* command : {"a", "b", "c"})
      entries.entries.push_back(
          {entries.entries.size() + 1, term, raftwire::EntryType::Command, command, {}});
    const auto sender = std::make_shared<Leader>();
    node->receive({{sender, 0, entries}});
    EXPECT_EQ(sender->errors[0].get_future().get(), "");
  }

  /// True once a persistent state machine has applied those of term 2.
  bool begin_persistent_with_entries() {
    one.persistent = true;
    make();
    begin_with(one);
    send_entries(2);
    return comes([&] { return one.written().size() == 3; });
  }

  void hand_over_and_back() {
    const auto text = encode(node->quiet());
    node->let_go();
    node->take_over(decode_hand_over(std::as_bytes(std::span{text})), node->lock());
  }

  const std::shared_ptr<Leader> leader = std::make_shared<Leader>();
  const std::string members = raftwire::encode_configuration(founders(3));
  raftwire::InstallSnapshotRequest request{};
};

/// Its answers were lost, it has restarted, and so knows of less that is committed than it has
/// applied.
TEST_F(RaftReceiving, AppliesAgainWhatAnOlderSnapshotHasTakenBack) {
  ASSERT_TRUE(begin_persistent_with_entries());

  restart();
  begin_with(one);
  ASSERT_EQ(begin_call(Call::Snapshot{}).get().status, SY_RAFT_NOT_NOW); // it stands at 3
  request.last_index = 1;
  send(0, "a book");
  EXPECT_EQ(leader->errors[0].get_future().get(), "");
  send_entries(2);
  EXPECT_TRUE(comes([&] { return one.written().size() == 5; }));
  EXPECT_THAT(one.written(), testing::ElementsAre("a", "b", "c", "b", "c"));
}

/// As after a `recover` of a server that was behind this one.
TEST_F(RaftReceiving, GoesOnWithNoStateWhoseEntriesALeaderHasReplaced) {
  ASSERT_TRUE(begin_persistent_with_entries());
  for (int starts = 0; starts < 2; ++starts) {
    restart();
    node->begin({});
    node->bind(one.machine());
    send_entries(3);
    ASSERT_TRUE(comes([&] { return !trouble().empty(); }));
    EXPECT_THAT(trouble(), testing::HasSubstr("applied 3, which has been replaced"));
  }
}

TEST_F(RaftReceiving, HandsOverWhatALeaderHasReplaced) {
  ASSERT_TRUE(begin_persistent_with_entries());
  restart();
  node->begin({});
  send_entries(3);
  hand_over_and_back();
  node->bind(one.machine());
  ASSERT_TRUE(comes([&] { return !trouble().empty(); }));
  EXPECT_THAT(trouble(), testing::HasSubstr("applied 3, which has been replaced"));
}

TEST_F(RaftReceiving, HandsOverWhomItFollows) {
  make();
  begin_with(one);
  send_entries(2);
  hand_over_and_back();
  EXPECT_EQ(node->quiet().leader_address, "s2:1");
}

TEST_F(RaftReceiving, IsNotWellUntilItHasRoomForASnapshot) {
  make();
  begin_with(one);
  raftwire::AppendEntriesRequest heartbeat{}; // its term is written while there is room
  heartbeat.header = request.header;
  heartbeat.term = 2;
  const auto earlier = std::make_shared<Leader>();
  node->receive({{earlier, 0, heartbeat}});
  EXPECT_EQ(earlier->errors[0].get_future().get(), "");
  {
    const FullDisk full;
    send(0, "a book");
    EXPECT_NE(leader->errors[0].get_future().get(), "");
  }
  EXPECT_THAT(trouble(), testing::HasSubstr("a snapshot cannot be received"));
  send(1, "a book");
  EXPECT_EQ(leader->errors[1].get_future().get(), "");
  EXPECT_EQ(trouble(), "");
}

/// Those who read what is old are told how old by it.
TEST_F(RaftReceiving, CountsNoContactSinceItAppliesNothing) {
  one.keeps = false;
  make();
  begin_with(one);
  send(0, "a book");
  ASSERT_TRUE(comes([&] { return !trouble().empty(); }));
  host.advance(kSecond / 2);
  raftwire::AppendEntriesRequest heartbeat{};
  heartbeat.header = request.header;
  heartbeat.term = 2;
  node->receive({{leader, 1, heartbeat}});
  std::uint64_t silence = 0;
  node->state(
      [](void* into, const sy_raft_state* state) {
        *static_cast<std::uint64_t*>(into) = state->last_contact;
      },
      &silence);
  EXPECT_GE(silence, kSecond / 2);
}

/// A follower to which a leader has sent "a book", which its state machine is about to restore.
class RaftRestoring : public RaftReceiving {
protected:
  RaftRestoring() {
    one.reads_on = false; // what comes meanwhile is too late to cancel it
    make();
    begin_with(one);
    send(0, "a book");
    EXPECT_TRUE(comes([&] { return one.applies.load(); }));
  }

  std::unique_lock<std::mutex> busy{one.busy};
};

/// The connection of the first has broken, and the leader sends it once more.
TEST_F(RaftRestoring, TakesASnapshotThatComesTwiceOnce) {
  node->receive({{leader, 1, request}});
  EXPECT_THAT(leader->errors[1].get_future().get(), testing::HasSubstr("already"));
  busy.unlock();
  EXPECT_EQ(leader->errors[0].get_future().get(), "");
  restart();
  EXPECT_NE(snapshot_on_disk(), nullptr);
}

/// The leader has gone on, and its next snapshot is here before the first one is in the log's
/// place.
TEST_F(RaftRestoring, TakesOneSnapshotAfterTheOther) {
  request.last_index = 12;
  send(1, "a new book");
  busy.unlock();
  EXPECT_EQ(leader->errors[0].get_future().get(), "");
  EXPECT_EQ(leader->errors[1].get_future().get(), "");
  EXPECT_TRUE(comes([&] {
    return one.restored() == std::pair{std::string{"a new book"}, std::uint64_t{12}};
  }));
}

/// The next version is told of a log without it; the leader sends it again.
TEST_F(RaftRestoring, HandsOverNothingThatIsNotInstalled) {
  one.dawdles = true;
  busy.unlock();
  node->step_aside();
  const auto handed = node->quiet();
  EXPECT_EQ(handed.last_index, 0);
  node->let_go();
  node->take_over(handed, node->lock());
  EXPECT_EQ(snapshot_on_disk(), nullptr);
}

TEST_F(RaftRestoring, RestoresAnewWhenItIsNotReplacedAfterAll) {
  one.dawdles = true;
  busy.unlock();
  static_cast<void>(node->quiet());
  one.dawdles = false;
  host.on_loop(0, [this] { node->go_on(); });
  EXPECT_TRUE(comes([&] { return one.restored().second == request.last_index; }));
  EXPECT_EQ(trouble(), "");
}

} // namespace
} // namespace switchyard::raft
