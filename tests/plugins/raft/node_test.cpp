#include "node_fixture.hpp"

#include <plugins/raft/log/error.hpp>

namespace switchyard::raft {
namespace {

TEST_F(RaftNode, BeginsAClusterOnce) {
  make();
  node->begin({});
  EXPECT_EQ(add_nonvoter("s2").status, SY_RAFT_NOT_LEADER);
  EXPECT_TRUE(members().empty());

  node->bootstrap(founders(1));
  EXPECT_TRUE(adds_nonvoter("s2"));
  EXPECT_THAT(members(), testing::ElementsAre("s1", "s2"));
  EXPECT_THROW(node->bootstrap(founders(1)), Failure);
}

TEST_F(RaftNode, KeepsWhatItHasOverARestart) {
  make();
  node->begin(founders(1));
  EXPECT_TRUE(adds_nonvoter("s2"));
  restart();
  node->begin(founders(1)); // looked at only where there is nothing
  EXPECT_TRUE(adds_nonvoter("s3"));
  EXPECT_THAT(members(), testing::ElementsAre("s1", "s2", "s3"));
}

TEST_F(RaftNode, GoesOnAloneWhenTheOthersAreGoneForGood) {
  make();
  node->begin(founders(3));
  host.advance(10 * kSecond);
  EXPECT_EQ(add_nonvoter("s4").status, SY_RAFT_NOT_LEADER);

  node->recover();
  EXPECT_TRUE(adds_nonvoter("s4"));
  EXPECT_THAT(members(), testing::ElementsAre("s1", "s4"));
  EXPECT_THROW(node->recover(), Failure); // it leads
}

TEST_F(RaftNode, BringsAnotherStateMachineToWhereTheLogIs) {
  lead_with_one();
  EXPECT_EQ(apply("b"), "2");

  auto* gone = one.registration();
  node->exchange(std::span{&gone, 1}, two.machine());
  EXPECT_EQ(apply("c"), "3");
  EXPECT_THAT(two.written(), testing::ElementsAre("a", "b", "c"));
  EXPECT_THAT(one.written(), testing::ElementsAre("a", "b"));
  EXPECT_TRUE(two.is_placed());
  EXPECT_FALSE(one.is_placed());

  // And back: what it has is not applied again.
  gone = two.registration();
  node->exchange(std::span{&gone, 1}, one.machine());
  EXPECT_EQ(apply("d"), "4");
  EXPECT_THAT(one.written(), testing::ElementsAre("a", "b", "c", "d"));
  EXPECT_THAT(two.written(), testing::ElementsAre("a", "b", "c"));
  EXPECT_TRUE(one.is_placed());
  EXPECT_FALSE(two.is_placed());
}

/// Or the one that comes back would wait for the end of a restore that nobody needs.
TEST_F(RaftNode, CancelsTheRestoreOfAStateMachineThatIsTakenBack) {
  lead_with_one();
  ASSERT_EQ(begin_call(Call::Snapshot{}).get().status, SY_OK);
  std::unique_lock held{two.busy};
  auto* gone = one.registration();
  node->exchange(std::span{&gone, 1}, two.machine());
  ASSERT_TRUE(comes([&] { return two.applies.load(); }));
  gone = two.registration();
  node->exchange(std::span{&gone, 1}, one.machine());
  held.unlock();
  EXPECT_EQ(apply("b"), "2");
  EXPECT_EQ(two.read_on, SY_CANCELLED);
  EXPECT_EQ(two.restored().second, 0U) << "it has kept a part";
}

TEST_F(RaftNode, CancelsTheSnapshotOfAStateMachineThatIsReplaced) {
  lead_with_one();
  std::unique_lock held{one.writing};
  auto taken = begin_call(Call::Snapshot{});
  ASSERT_TRUE(comes([&] { return one.writes.load(); }));
  auto* gone = one.registration();
  node->exchange(std::span{&gone, 1}, two.machine());
  held.unlock();
  EXPECT_EQ(taken.get().status, SY_AGAIN);
  EXPECT_EQ(apply("b"), "2");
  EXPECT_EQ(begin_call(Call::Snapshot{}).get().status, SY_OK);
}

/// Whoever asks whether it is up to date is told when the new one is, and the old one knows that it
/// is not.
TEST_F(RaftNode, LetsReadersWaitForTheStateMachineThatComes) {
  lead_with_one();
  std::unique_lock held{two.asked};
  auto* gone = one.registration();
  node->exchange(std::span{&gone, 1}, two.machine());
  auto verified = begin_call(Call::Verify{});
  auto passed = begin_call(Call::Barrier{});
  EXPECT_EQ(verified.wait_for(std::chrono::milliseconds{20}), std::future_status::timeout);
  EXPECT_EQ(passed.wait_for(std::chrono::milliseconds{1}), std::future_status::timeout);
  held.unlock();
  EXPECT_EQ(verified.get().status, SY_OK);
  EXPECT_FALSE(one.is_placed());
  EXPECT_EQ(passed.get().status, SY_OK);
  EXPECT_THAT(two.written(), testing::ElementsAre("a"));
}

/// One that is out is called once more, to be told, and must not have left by then.
TEST_F(RaftNode, HoldsAStateMachineThatIsStillToBeTold) {
  lead_with_one();
  std::unique_lock held{two.asked};
  auto* gone = one.registration();
  node->exchange(std::span{&gone, 1}, two.machine()); // which does not answer
  EXPECT_TRUE(comes([&] { return two.visits != 0; }));
  gone = two.registration();
  node->exchange(std::span{&gone, 1}, three.machine());
  EXPECT_EQ(three.visits, 0);
  gone = three.registration();
  node->exchange(std::span{&gone, 1}, one.machine());
  EXPECT_EQ(three.visits, 1);
  held.unlock();
  EXPECT_EQ(apply("b"), "2");
  EXPECT_EQ(three.visits, 0);
  EXPECT_EQ(two.visits, 0);
  EXPECT_TRUE(one.is_placed());
}

TEST_F(RaftNode, ExchangesNoStateMachineThatIsNotThere) {
  make();
  node->begin(founders(1));
  node->bind(one.machine());
  auto* gone = two.registration();
  try {
    node->exchange(std::span{&gone, 1}, two.machine());
    FAIL() << "two of them";
  } catch (const Failure& failure) {
    EXPECT_EQ(failure.status(), SY_EXISTS);
  }
  ASSERT_TRUE(adds_nonvoter("s2"));
  EXPECT_EQ(apply("a"), "1");
  EXPECT_THAT(one.written(), testing::ElementsAre("a"));
}

TEST_F(RaftNode, PutsAStateInThePlaceOfWhatTheLogHasMade) {
  lead_with_one();
  const auto restored = begin_call(Call::Restore{file_of("another book"), 1000}).get();
  EXPECT_EQ(restored.status, SY_OK) << restored.error;
  EXPECT_EQ(one.restored(), (std::pair{std::string{"another book"}, std::uint64_t{1001}}));
  EXPECT_EQ(apply("b"), "2");
  EXPECT_TRUE(adds_nonvoter("s3"));

  restart();
  node->begin({});
  node->bind(two.machine());
  EXPECT_TRUE(adds_nonvoter("s4"));
  EXPECT_EQ(apply("c"), "2");
  EXPECT_EQ(two.restored().first, "another book");
  EXPECT_THAT(two.written(), testing::ElementsAre("b", "c"));
}

TEST_F(RaftNode, GoesOnWithItsOwnWhenAStateIsNone) {
  lead_with_one();
  const auto refused = begin_call(Call::Restore{file_of("no book"), 0}).get();
  EXPECT_EQ(refused.status, SY_INVALID);
  EXPECT_EQ(refused.error, "this is no book");
  EXPECT_EQ(apply("b"), "2");
}

TEST_F(RaftNode, TakesNoStateWithAnIndexBehindWhichTheLogHasNoRoom) {
  lead_with_one();
  const auto refused = begin_call(Call::Restore{file_of("another book"), INT64_MAX}).get();
  ASSERT_EQ(refused.status, SY_INVALID);
  EXPECT_EQ(refused.error, "its index 9223372036854775807 is too large for a log");
  EXPECT_EQ(apply("b"), "2");
}

TEST_F(RaftNode, HoldsWhatIsToBeAppliedWhileNobodyDoes) {
  lead_with_one();
  auto* gone = one.registration();
  node->unbind(gone);
  auto held = begin_call(Call::Propose{"b", {}});
  EXPECT_EQ(held.wait_for(std::chrono::milliseconds{1}), std::future_status::timeout);
  node->bind(two.machine());
  const auto ended = held.get();
  EXPECT_EQ(ended.status, SY_OK);
  EXPECT_EQ(ended.result, "2");
}

/// The next one says that it is applied already, and not with which result.
TEST_F(RaftNode, TellsWhatWasAppliedWhileTheStateMachineLeft) {
  lead_with_one();
  std::unique_lock busy{one.busy};
  one.applies = false;
  auto proposed = begin_call(Call::Propose{"b", {}});
  EXPECT_TRUE(comes([&] { return one.applies.load(); }));
  node->unbind(one.registration());
  busy.unlock();
  EXPECT_TRUE(comes([&] { return one.visits == 0; }));
  node->bind(one.machine());
  const auto ended = proposed.get();
  EXPECT_EQ(ended.status, SY_OK) << ended.error;
  EXPECT_EQ(ended.result, "2");
}

/// What another version of the plugin does in the same process.
class RaftSuccession : public RaftNode {
protected:
  RaftSuccession() {
    make();
    node->begin(founders(1));
    node->bind(one.machine());
    EXPECT_TRUE(adds_nonvoter("s2"));
    EXPECT_EQ(apply("a"), "1");
  }

  ~RaftSuccession() override { bring_down(*next); }

  [[nodiscard]] NodeSettings settings() const override {
    auto settings = RaftNode::settings();
    settings.core.election_timeout = std::chrono::milliseconds{60};
    return settings;
  }

  /// Until it leads; it begins by itself, without waiting for an election.
  [[nodiscard]] static bool leads(Node& which) {
    return comes([&] { return role(which) == SY_RAFT_LEADER; });
  }

  [[nodiscard]] HandOver hand_over() {
    node->step_aside();
    auto handed = node->quiet();
    node->let_go();
    return handed;
  }

  std::unique_ptr<Node> next =
      std::make_unique<Node>(Host{host.get()}, metrics, RaftNode::settings(), nobody);
};

TEST_F(RaftSuccession, GoesOnWhereTheOneBeforeLetGo) {
  const auto handed = hand_over();
  EXPECT_TRUE(handed.leads);
  EXPECT_EQ(handed.commit_index, handed.last_index);
  EXPECT_EQ(
      node->call({Call::Barrier{}, node->now() + std::chrono::hours{1}, nullptr, nullptr}),
      SY_CANCELLED);

  next->take_over(handed, node->lock());
  next->bind(one.machine());
  node->unbind(one.registration());
  node->end();
  ASSERT_TRUE(leads(*next));
  std::swap(node, next);
  EXPECT_EQ(apply("b"), "2");
  EXPECT_THAT(one.written(), testing::ElementsAre("a", "b"));
  EXPECT_EQ(hand_over().ballot.term, handed.ballot.term + 1);
}

TEST_F(RaftSuccession, RefusesADirectoryThatIsNotWhatWasHandedOver) {
  const auto handed = hand_over();

  const struct {
    const char* says;
    void (*change)(HandOver&);
  } kCases[] = {
      {"it is of server s9", [](HandOver& h) { h.id = "s9"; }},
      {"term", [](HandOver& h) { ++h.ballot.term; }},
      {"with a vote for s9:1", [](HandOver& h) { h.ballot.candidate = "s9:1"; }},
      {"its log ends with entry", [](HandOver& h) { ++h.last_index; }},
      {"its snapshot is older", [](HandOver& h) { h.snapshot_index = 1; }}};

  for (const auto& c : kCases) {
    auto other = handed;
    c.change(other);
    try {
      next->take_over(other, node->lock());
      FAIL() << c.says;
    } catch (const Failure& failure) {
      EXPECT_THAT(failure.what(), testing::HasSubstr(c.says));
    }
  }
  // It has changed nothing: the one before goes back.
  node->take_over(handed, node->lock());
  ASSERT_TRUE(leads(*node));
  EXPECT_EQ(apply("b"), "2");
}

TEST_F(RaftSuccession, SharesTheLockAndGivesItToNobodyElse) {
  const auto handed = hand_over();
  const auto begins = [&] {
    Node other{Host{host.get()}, metrics, settings(), nobody};
    try {
      other.begin({});
    } catch (const Failure& failure) {
      EXPECT_EQ(failure.status(), SY_BUSY);
      return false;
    }
    other.end();
    host.on_loop(0, [&] { other.stop_timer(); });
    return true;
  };
  EXPECT_FALSE(begins());
  next->take_over(handed, node->lock());
  EXPECT_FALSE(begins());
  node->end();
  EXPECT_FALSE(begins());
  next->end();
  EXPECT_TRUE(begins());
}

TEST_F(RaftSuccession, TakesTheLockOfNoOtherDirectory) {
  const auto handed = hand_over();
  const auto file = directory + "/other";
  const int other = ::open(file.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  EXPECT_THROW(next->take_over(handed, other), Failure);
  ::close(other);
}

TEST_F(RaftSuccession, OpensTheDirectoryAnewWhenNothingComesBack) {
  const auto handed = hand_over();
  next->take_over(handed, node->lock()); // and then does not answer
  ASSERT_TRUE(leads(*next));
  next->end();
  node->begin(founders(1));
  ASSERT_TRUE(leads(*node));
  EXPECT_EQ(apply("b"), "2");
  EXPECT_THAT(one.written(), testing::ElementsAre("a", "b"));
  EXPECT_GT(hand_over().ballot.term, handed.ballot.term);
}

TEST_F(RaftSuccession, WritesNothingOnceTheOneBeforeHasGoneOnWithoutIt) {
  next->take_over(hand_over(), node->lock()); // and is given up, but not stopped
  ASSERT_TRUE(leads(*next));
  std::swap(node, next);
  ASSERT_TRUE(adds_nonvoter("s4")); // so it has committed in its term, and would take another
  std::swap(node, next);
  node->begin(founders(1));
  ASSERT_TRUE(leads(*node));
  EXPECT_EQ(apply("b"), "2");

  std::swap(node, next);
  EXPECT_NE(add_nonvoter("s3").status, SY_OK);
  EXPECT_THAT(
      [&] { node->health(); },
      testing::ThrowsMessage<Failure>(testing::HasSubstr("has opened the directory since")));
  std::swap(node, next);
  next->end();
  restart();
  node->begin({});
  EXPECT_THAT(members(), testing::ElementsAre("s1", "s2", "s4"));
}

TEST_F(RaftSuccession, FencesNobodyOffWhenItBeginsAfterItWasGivenUp) {
  const auto handed = hand_over();
  node->begin({});
  EXPECT_THROW(next->take_over(handed, node->lock()), Failure);
  EXPECT_TRUE(adds_nonvoter("s3"));
}

TEST_F(RaftSuccession, FollowsAVersionThatTellsNoFencingToken) {
  auto handed = hand_over();
  handed.fencing_token = 0;
  next->take_over(handed, node->lock());
  std::swap(node, next);
  EXPECT_TRUE(adds_nonvoter("s3"));
}

TEST_F(RaftSuccession, ChangesNoFileByAClaimThatIsOver) {
  const auto handed = hand_over();
  const DirectoryLock given_up{directory, node->lock(), handed.fencing_token};
  const auto disk = open_directory(directory, given_up.fence()).value();
  const auto file = disk->open("own").value();
  const std::array<std::byte, 2> bytes{};
  ASSERT_TRUE(file->write(0, bytes));

  node->begin({});
  EXPECT_EQ(file->write(2, bytes).error(), LogError::Fenced);
  EXPECT_EQ(file->resize(0).error(), LogError::Fenced);
  EXPECT_EQ(disk->remove("own").error(), LogError::Fenced);
  EXPECT_EQ(disk->open("other").error(), LogError::Fenced);
  EXPECT_EQ(std::filesystem::file_size(directory + "/own"), 2U);

  EXPECT_THROW(static_cast<void>(open_stored(Host{host.get()}, directory, given_up, {})), Failure);
  ASSERT_TRUE(adds_nonvoter("s3")) << "who comes so late fences nobody off";
}

TEST_F(RaftSuccession, AnswersWhoeverWaits) {
  node->unbind(one.registration());
  auto waits = begin_call(Call::Propose{"b", {}});
  host.on_loop(0, [] {});          // the core has the call now
  const auto handed = hand_over(); // the call is in the log, and the log is handed over
  const auto ended = waits.get();
  EXPECT_EQ(ended.status, SY_CANCELLED);
  EXPECT_THAT(ended.error, testing::HasSubstr("unknown"));
  next->take_over(handed, node->lock());
  next->bind(one.machine());
  ASSERT_TRUE(leads(*next));
  std::swap(node, next);
  EXPECT_EQ(apply("c"), "3");
}

TEST_F(RaftSuccession, GoesOnWhenItIsNotReplacedAfterAll) {
  node->step_aside();
  static_cast<void>(node->quiet());
  host.on_loop(0, [this] { node->go_on(); });
  ASSERT_TRUE(leads(*node));
  EXPECT_EQ(apply("b"), "2");
}

TEST_F(RaftSuccession, GivesNothingMoreToAStateMachineThatHasRefused) {
  one.says = SY_INTERNAL;
  auto refused = begin_call(Call::Propose{"b", {}});
  const auto limit = std::chrono::steady_clock::now() + std::chrono::seconds{60};
  const auto well = [](Node& which) {
    try {
      which.health();
      return true;
    } catch (const Failure& failure) {
      EXPECT_THAT(failure.what(), testing::HasSubstr("no such command"));
      return false;
    }
  };
  while (well(*node) && std::chrono::steady_clock::now() < limit)
    std::this_thread::yield();
  const auto handed = hand_over();
  EXPECT_EQ(refused.get().status, SY_CANCELLED);
  one.says = SY_OK;
  next->take_over(handed, node->lock());
  next->bind(one.machine());
  EXPECT_FALSE(well(*next));
  // Another one may do better.
  auto* gone = one.registration();
  next->exchange(std::span{&gone, 1}, two.machine());
  EXPECT_TRUE(well(*next));
  ASSERT_TRUE(leads(*next));
  std::swap(node, next);
  EXPECT_EQ(apply("c"), "3");
}

TEST_F(RaftNode, SharesItsDirectoryWithNobody) {
  make();
  node->begin(founders(1));
  Node other{Host{host.get()}, metrics, settings(), nobody};
  try {
    other.begin(founders(1));
    FAIL() << "two of them";
  } catch (const Failure& failure) {
    EXPECT_EQ(failure.status(), SY_BUSY);
    EXPECT_THAT(failure.what(), testing::HasSubstr(directory));
  }
}

} // namespace
} // namespace switchyard::raft
