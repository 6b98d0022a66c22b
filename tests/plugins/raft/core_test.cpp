#include <plugins/raft/core/core.hpp>

#include <gtest/gtest.h>

#include <set>

namespace switchyard::raft {
namespace {

struct AnySize final : EntrySizes {
  std::uint32_t fitting(std::uint64_t, std::uint32_t count, std::uint64_t) const override {
    return count;
  }
};

constexpr Time kBegin = Time{std::chrono::hours{1}};

Settings settings_of_s1() {
  Settings settings;
  settings.id = "s1";
  settings.address = "s1:1";
  return settings;
}

/// A core that leads alone, of whom the driver has done everything so far.
class RaftCore : public testing::Test {
protected:
  void SetUp() override {
    core.advance(core.next_deadline());
    settle();
    ASSERT_EQ(core.role(), Role::Leader);
    ASSERT_EQ(core.commit_index(), core.log().last_index());
  }

  static Durable founded() {
    Durable durable;
    durable.ballot = {1, {}};
    durable.log.append(1);
    durable.configurations.push_back({1, {{{raftwire::Suffrage::Voter, "s1", "s1:1"}}}});
    return durable;
  }

  /// Takes everything, and makes it durable at once.
  std::vector<Send> settle() {
    std::vector<Send> sent;
    for (auto actions = core.take_actions(); !actions.empty(); actions = core.take_actions()) {
      for (auto& action : actions) {
        if (auto* send = std::get_if<Send>(&action)) sent.push_back(std::move(*send));
        if (const auto* write = std::get_if<SaveBallot>(&action)) core.persisted(write->write, now);
        if (const auto* write = std::get_if<Append>(&action)) core.persisted(write->write, now);
      }
    }
    return sent;
  }

  AnySize sizes;
  Time now = kBegin;
  Core core{settings_of_s1(), founded(), sizes, [] { return std::uint64_t{0}; }, kBegin};
};

/// Several events may come before the driver asks what to do.
TEST_F(RaftCore, SendsANewServerNothingThatTheDriverHasNotGotYet) {
  now = core.next_deadline();
  core.change(1, {ServerChange::Kind::AddNonvoter, "s2", "s2:1", 0}, now);
  core.advance(now);
  std::size_t requests = 0;
  for (const auto& send : settle()) {
    const auto* entries = std::get_if<Replicate>(&send.message);
    if (entries == nullptr) continue;
    ++requests;
    EXPECT_LE(entries->previous_index + entries->count, core.log().last_index());
  }
  EXPECT_GT(requests, 0U);
}

/// A server that hangs is removed, and added again before it has answered.
TEST_F(RaftCore, TakesNothingOfBeforeAServerLeftForNews) {
  const auto change = [&](ServerChange::Kind kind) {
    now = std::max(now, core.next_deadline());
    core.change(1, {kind, "s2", "s2:1", 0}, now);
    core.advance(now);
    return settle();
  };
  const raftwire::AppendEntriesAnswer good{{}, core.term(), 0, true, false};
  const auto before = change(ServerChange::Kind::AddNonvoter);
  static_cast<void>(change(ServerChange::Kind::Remove));
  for (const auto& send : before)
    if (std::holds_alternative<Heartbeat>(send.message)) core.failed(send.id, now);
  auto after = change(ServerChange::Kind::AddNonvoter);
  for (const auto& send : before)
    if (!std::holds_alternative<Heartbeat>(send.message)) core.answered(send.id, good, {}, now);
  std::uint64_t sent = 0;
  for (int turns = 0; turns < 10; ++turns) {
    if (turns == 5) core.propose(2, "news", {}, now);
    for (const auto& send : std::exchange(after, {})) {
      if (const auto* entries = std::get_if<Replicate>(&send.message))
        sent = std::max(sent, entries->previous_index + entries->count);
      core.answered(send.id, good, {}, now);
    }
    core.advance(now = core.next_deadline());
    after = settle();
  }
  EXPECT_EQ(sent, core.log().last_index());
}

TEST_F(RaftCore, CountsNoAnswerOfOneServerForAnother) {
  const raftwire::Header s2{raftwire::kProtocolVersion, raftwire::HeaderForm::New, "s2", "s2:1"};
  const auto commits = [&](const ServerChange& change) {
    const auto before = core.commit_index();
    core.change(1, change, now);
    for (int turns = 0; turns < 5; ++turns) {
      for (const auto& send : settle())
        core.answered(
            send.id, raftwire::AppendEntriesAnswer{s2, core.term(), 0, true, false}, {}, now);
    }
    return core.commit_index() > before;
  };
  now = core.next_deadline();
  EXPECT_TRUE(commits({ServerChange::Kind::AddNonvoter, "s3", "s2:1", 0}));
  EXPECT_FALSE(commits({ServerChange::Kind::AddVoter, "s3", "s2:1", 0}));
  EXPECT_EQ(core.peers().at("s3").trouble, "it is called s2");
}

/// A server is removed, and its name is added again while it is still being told of that.
class RaftCoreNameReused : public RaftCore {
protected:
  void SetUp() override {
    RaftCore::SetUp();
    now = core.next_deadline();
    core.change(1, {ServerChange::Kind::AddNonvoter, "s2", "first:1", 0}, now);
  }

  void answer_all(const raftwire::AppendEntriesAnswer& answer, std::string_view error = {}) {
    for (const auto& send : settle())
      core.answered(send.id, answer, error, now);
  }

  /// Returns what the first has left unanswered.
  std::vector<Send> reuse() {
    core.change(2, {ServerChange::Kind::Remove, "s2", {}, 0}, now);
    auto unanswered = settle();
    core.change(3, {ServerChange::Kind::AddNonvoter, "s2", "second:1", 0}, now);
    return unanswered;
  }
};

TEST_F(RaftCoreNameReused, TheSecondDoesNotWaitForTheFailuresOfTheFirst) {
  answer_all({}, "of the first");
  reuse();
  EXPECT_EQ(core.peers().at("s2").trouble, "");
  answer_all({}, "of the second");
  EXPECT_EQ(core.peers().at("s2").trouble, "of the second");
}

TEST_F(RaftCoreNameReused, TheSecondIsNotCreditedWithTheLogOfTheFirst) {
  const raftwire::AppendEntriesAnswer taken{{}, core.term(), 0, true, false};
  answer_all(taken);
  ASSERT_EQ(core.peers().at("s2").match, core.log().last_index());
  for (const auto& late : reuse())
    core.answered(late.id, taken, {}, now);
  EXPECT_EQ(core.peers().at("s2").match, 0U);
  answer_all({{}, core.term(), 70, false, false});
  EXPECT_EQ(core.peers().at("s2").brought, 70U);
}

TEST_F(RaftCore, CountsNoCopyThatAServerHasLost) {
  const auto match_when = [&](bool success) {
    for (int turns = 0; turns < 5; ++turns) {
      for (const auto& send : settle())
        core.answered(
            send.id, raftwire::AppendEntriesAnswer{{}, core.term(), 0, success, false}, {}, now);
    }
    return core.peers().at("s2").match;
  };
  now = core.next_deadline();
  core.change(1, {ServerChange::Kind::AddNonvoter, "s2", "s2:1", 0}, now);
  EXPECT_EQ(match_when(true), 3U);
  core.propose(2, "news", {}, now);
  EXPECT_EQ(match_when(false), 0U);
}

TEST_F(RaftCore, LeadsOnForAWhileThoughANewcomerBringsALaterTerm) {
  const auto hear_it = [&] {
    for (const auto& send : settle())
      core.answered(send.id, raftwire::AppendEntriesAnswer{{}, 9, 70, false, false}, {}, now);
  };
  now = core.next_deadline();
  core.change(1, {ServerChange::Kind::AddNonvoter, "s2", "s2:1", 0}, now);
  hear_it();
  ASSERT_EQ(core.role(), Role::Leader);
  EXPECT_EQ(core.peers().at("s2").brought, 70U);
  core.advance(now += std::chrono::seconds{10});
  hear_it();
  EXPECT_EQ(core.term(), 9U);
}

TEST_F(RaftCore, RestsAfterARestoreThoughARemovedServerIsBehind) {
  now = core.next_deadline();
  for (const auto kind : {ServerChange::Kind::AddNonvoter, ServerChange::Kind::Remove}) {
    core.change(1, {kind, "s2", "s2:1", 0}, now);
    settle();
  }
  ASSERT_TRUE(core.restore(2, 1, 0, now));
  core.snapshot_ready(1, now);
  settle();
  core.advance(now);
  EXPECT_GT(core.next_deadline(), now);
}

/// s2 leads three voters, and all have everything. Nobody answers when asked to lead.
class RaftCoreTransfer : public testing::Test {
protected:
  void SetUp() override { turn(10); }

  static Core s2_of_three(const EntrySizes& sizes) {
    constexpr auto kVoter = raftwire::Suffrage::Voter;
    Durable durable;
    durable.ballot = {1, {}};
    durable.log.append(1);
    durable.configurations.push_back(
        {1, {{{kVoter, "s1", "s1:1"}, {kVoter, "s2", "s2:1"}, {kVoter, "s3", "s3:1"}}}});
    Settings settings;
    settings.id = "s2";
    settings.address = "s2:1";
    return {settings, std::move(durable), sizes, [] { return std::uint64_t{0}; }, kBegin};
  }

  void turn(int deadlines) {
    while (deadlines-- > 0) {
      ASSERT_GT(core.next_deadline(), now) << "it would never rest";
      core.advance(now = core.next_deadline());
      settle();
    }
  }

  void settle() {
    for (auto actions = core.take_actions(); !actions.empty(); actions = core.take_actions()) {
      for (auto& action : actions) {
        if (const auto* write = std::get_if<SaveBallot>(&action)) core.persisted(write->write, now);
        if (const auto* write = std::get_if<Append>(&action)) core.persisted(write->write, now);
        if (const auto* send = std::get_if<Send>(&action)) deliver(*send);
      }
    }
  }

  void deliver(const Send& send) {
    if (std::holds_alternative<Heartbeat>(send.message)) heartbeats.insert(send.server);
    if (std::holds_alternative<raftwire::TimeoutNowRequest>(send.message)) {
      asked = send.server;
    } else if (send.server == gone) {
      core.failed(send.id, now);
    } else if (const auto* pre = std::get_if<raftwire::PreVoteRequest>(&send.message)) {
      core.answered(send.id, raftwire::PreVoteAnswer{{}, pre->term, true}, {}, now);
    } else if (const auto* vote = std::get_if<raftwire::RequestVoteRequest>(&send.message)) {
      core.answered(send.id, raftwire::RequestVoteAnswer{{}, vote->term, true}, {}, now);
    } else if (!only_vote) {
      const raftwire::AppendEntriesAnswer good{{}, core.term(), 0, true, false};
      core.answered(send.id, good, {}, now);
    }
  }

  void transfer(std::string_view to) {
    core.transfer(1, to, now);
    settle();
  }

  AnySize sizes;
  Core core = s2_of_three(sizes);
  Time now = kBegin;
  std::string gone;                 ///< answers nothing
  bool only_vote = false;           ///< other answers are still on their way
  std::string asked;                ///< to lead
  std::set<std::string> heartbeats; ///< who was sent one
};

TEST_F(RaftCoreTransfer, GoesToTheNextByName) {
  transfer("");
  EXPECT_EQ(asked, "s3");
}

TEST_F(RaftCoreTransfer, PassesOneByThatDoesNotAnswer) {
  gone = "s3";
  turn(30);
  EXPECT_TRUE(core.has_successor(now));
  transfer("");
  EXPECT_EQ(asked, "s1");
}

class RaftCoreJustElected : public RaftCoreTransfer {
  void SetUp() override {
    only_vote = true;
    turn(1);
    ASSERT_EQ(core.role(), Role::Leader);
  }
};

TEST_F(RaftCoreJustElected, KnowsOfNoSuccessorYet) {
  EXPECT_FALSE(core.has_successor(now));
}

TEST_F(RaftCoreTransfer, SendsItsTargetNoHeartbeatUntilItGivesUp) {
  gone = "s1"; // the lease is kept by the target alone
  const auto gives_up = now + Settings{}.election_timeout;
  transfer("s3");
  heartbeats.clear();
  while (core.next_deadline() < gives_up && !HasFailure())
    turn(1);
  EXPECT_EQ(heartbeats, std::set<std::string>{"s1"});

  core.advance(now = gives_up);
  core.advance(now);
  settle();
  EXPECT_EQ(core.role(), Role::Leader);
  EXPECT_TRUE(heartbeats.contains("s3"));
}

/// Two voters: s1 was removed, and elected once more before s2 knew.
TEST(RaftCoreRemoved, LeadsNoLongerThanItTakesToSaySo) {
  constexpr auto kVoter = raftwire::Suffrage::Voter;
  Durable durable;
  durable.ballot = {2, {}};
  durable.log.append(1);
  durable.log.append(2);
  durable.configurations.push_back({1, {{{kVoter, "s1", "s1:1"}, {kVoter, "s2", "s2:1"}}}});
  durable.configurations.push_back({2, {{{kVoter, "s2", "s2:1"}}}});
  durable.commit_index = 1;
  AnySize sizes;
  Core core{settings_of_s1(), std::move(durable), sizes, [] { return std::uint64_t{0}; }, kBegin};
  const auto now = core.next_deadline();
  core.advance(now);
  bool led = false;
  for (int turns = 0; turns < 20; ++turns) {
    for (auto& action : core.take_actions()) {
      if (const auto* write = std::get_if<SaveBallot>(&action)) core.persisted(write->write, now);
      if (const auto* write = std::get_if<Append>(&action)) core.persisted(write->write, now);
      const auto* send = std::get_if<Send>(&action);
      if (send == nullptr) continue;
      if (const auto* pre = std::get_if<raftwire::PreVoteRequest>(&send->message)) {
        core.answered(send->id, raftwire::PreVoteAnswer{{}, pre->term, true}, {}, now);
      } else if (const auto* vote = std::get_if<raftwire::RequestVoteRequest>(&send->message)) {
        core.answered(send->id, raftwire::RequestVoteAnswer{{}, vote->term, true}, {}, now);
      } else {
        const raftwire::AppendEntriesAnswer good{{}, core.term(), 0, true, false};
        core.answered(send->id, good, {}, now);
      }
    }
    led = led || core.role() == Role::Leader;
  }
  EXPECT_TRUE(led);
  EXPECT_EQ(core.commit_index(), core.log().last_index());
  EXPECT_EQ(core.role(), Role::Follower);
}

/// The log begins when this server was alone; it has lost its disk since, and others lead.
TEST(RaftCoreAnew, FollowsThroughTheTimeWhenItVotedAlone) {
  AnySize sizes;
  Core core{settings_of_s1(), {}, sizes, [] { return std::uint64_t{0}; }, kBegin};
  const auto alone = raftwire::encode_configuration({{{raftwire::Suffrage::Voter, "s1", "s1:1"}}});
  const raftwire::Header from{raftwire::kProtocolVersion, raftwire::HeaderForm::New, "s2", "s2:1"};
  const std::vector<raftwire::Entry> first{{1, 2, raftwire::EntryType::Configuration, alone, {}}};
  const std::vector<raftwire::Entry> second{{2, 2, raftwire::EntryType::Command, "a", {}}};
  const raftwire::Request one{raftwire::AppendEntriesRequest{from, 5, "s2:1", 0, 0, first, 0}};
  core.receive(1, one, kBegin);
  EXPECT_EQ(core.log().last_index(), 1U);
  const raftwire::Request two{raftwire::AppendEntriesRequest{from, 5, "s2:1", 1, 2, second, 0}};
  core.receive(2, two, kBegin);
  EXPECT_EQ(core.log().last_index(), 2U);
  // Its leader is gone; others have joined since, and it cannot know them yet.
  for (int turns = 0; turns < 5; ++turns)
    core.advance(core.next_deadline());
  core.campaign(core.next_deadline());
  EXPECT_EQ(core.role(), Role::Follower);
  EXPECT_EQ(core.term(), 5U);

  // It gives its vote to whoever has the rest.
  const raftwire::Request vote{raftwire::RequestVoteRequest{from, 6, "s2:1", 9, 5, false}};
  core.receive(3, vote, core.next_deadline());
  EXPECT_EQ(core.ballot(), (Ballot{6, "s2:1"}));
}

TEST(RaftCoreAnew, KnowsByItsBallotAfterARestartThatItIsNotAlone) {
  const auto stands_with = [](Ballot ballot) {
    Durable durable;
    durable.ballot = std::move(ballot);
    durable.log.append(2);
    durable.configurations.push_back({1, {{{raftwire::Suffrage::Voter, "s1", "before:1"}}}});
    AnySize sizes;
    Core core{settings_of_s1(), std::move(durable), sizes, [] { return std::uint64_t{0}; }, kBegin};
    core.advance(core.next_deadline());
    return core.role() != Role::Follower;
  };
  EXPECT_FALSE(stands_with({5, {}}));
  EXPECT_FALSE(stands_with({5, "s2:1"}));
  EXPECT_TRUE(stands_with({3, "s1:1"})); // it has died between its vote and its first entry
  EXPECT_TRUE(stands_with({3, "before:1"}));
}

/// A core that follows in a cluster of three, after a version that knew more than the disk.
class RaftSuccessor : public testing::Test {
protected:
  static Durable handed_over() {
    Durable durable;
    durable.ballot = {4, "s1:1"};
    for (int i = 0; i < 5; ++i)
      durable.log.append(4);
    raftwire::Configuration members;
    for (const auto* name : {"s1", "s2", "s3"})
      members.servers.push_back({raftwire::Suffrage::Voter, name, std::string{name} + ":1"});
    durable.configurations.push_back({1, members});
    durable.commit_index = 3;
    return durable;
  }

  AnySize sizes;
  Core core{settings_of_s1(), handed_over(), sizes, [] { return std::uint64_t{0}; }, kBegin};
};

TEST_F(RaftSuccessor, KnowsWhatIsCommittedAndAppliesNothingTwice) {
  EXPECT_EQ(core.commit_index(), 3U);
  EXPECT_EQ(core.configurations().committed().index, 1U);
  EXPECT_TRUE(core.take_actions().empty());
}

class RaftFollower : public RaftSuccessor {
protected:
  static raftwire::Header header_of(std::string_view id, std::string_view address) {
    return {raftwire::kProtocolVersion, raftwire::HeaderForm::New, id, address};
  }

  void hear(const raftwire::Request& request, Time now) { core.receive(++requests, request, now); }

  void hear_leader(Time now) {
    hear(raftwire::AppendEntriesRequest{header_of("s2", "s2:1"), 4, "s2:1", 0, 0, {}, 0}, now);
    static_cast<void>(core.take_actions());
  }

  template <class Vote>
  bool grants(const raftwire::Request& request, Time now) {
    hear(request, now);
    bool granted = false;
    for (auto actions = core.take_actions(); !actions.empty(); actions = core.take_actions()) {
      for (const auto& action : actions) {
        if (const auto* write = std::get_if<SaveBallot>(&action)) core.persisted(write->write, now);
        const auto* answer = std::get_if<Answer>(&action);
        if (answer != nullptr && answer->request == requests)
          granted = std::get<Vote>(answer->body).granted;
      }
    }
    return granted;
  }

  /// Whether s3, whose log ends at `last`, would have its vote.
  bool would_vote(Time now, std::uint64_t last = 5) {
    return grants<raftwire::PreVoteAnswer>(
        raftwire::PreVoteRequest{header_of("s3", "s3:1"), 5, last, 4}, now);
  }

  /// In term 5.
  bool votes_for(std::string_view id, std::string_view address, std::uint64_t last = 5) {
    return grants<raftwire::RequestVoteAnswer>(
        raftwire::RequestVoteRequest{header_of(id, address), 5, address, last, 4, false},
        kBegin + timeout);
  }

  const Duration timeout = settings_of_s1().heartbeat_timeout;
  RequestId requests = 0;
};

TEST_F(RaftFollower, RefusesOthersWhileItHearsALeader) {
  hear_leader(kBegin);
  EXPECT_FALSE(would_vote(kBegin + timeout - Duration{1}));
  EXPECT_TRUE(would_vote(kBegin + timeout)); // though its own timer has not fired
  hear_leader(kBegin + timeout);
  EXPECT_FALSE(would_vote(kBegin + timeout));
}

TEST_F(RaftFollower, VotesForOneOfTwoThatSayTheSameAddress) {
  EXPECT_TRUE(votes_for("s2", "127.0.0.1:8300"));
  EXPECT_FALSE(votes_for("s3", "127.0.0.1:8300"));
  EXPECT_TRUE(votes_for("s2", "127.0.0.1:8300"));
}

TEST_F(RaftFollower, KeepsItsOwnVoteFromOneThatSaysItsAddress) {
  core.campaign(kBegin);
  EXPECT_FALSE(votes_for("s2", "s1:1"));
}

/// The leader and s3 have committed that s3 votes, and the leader has died.
TEST_F(RaftFollower, VotesForOneWhosePromotionItMayHaveMissed) {
  auto members = core.configurations().latest();
  members.servers.back().suffrage = raftwire::Suffrage::Nonvoter;
  const auto encoded = raftwire::encode_configuration(members);
  const std::vector<raftwire::Entry> entry{{6, 4, raftwire::EntryType::Configuration, encoded, {}}};
  hear(raftwire::AppendEntriesRequest{header_of("s2", "s2:1"), 4, "s2:1", 5, 4, entry, 0}, kBegin);
  EXPECT_FALSE(would_vote(kBegin + timeout, 6));
  EXPECT_TRUE(would_vote(kBegin + timeout, 7));
  EXPECT_FALSE(votes_for("s3", "s3:1", 6));
  EXPECT_TRUE(votes_for("s3", "s3:1", 7));
}

TEST_F(RaftFollower, CountsTheTimeOutFromWhenItHasHeardLast) {
  ASSERT_EQ(core.next_deadline(), kBegin + timeout); // chance adds nothing here
  hear_leader(kBegin + timeout / 4);
  core.advance(core.next_deadline());
  EXPECT_EQ(core.role(), Role::Follower);
  EXPECT_EQ(core.next_deadline(), kBegin + timeout / 4 + timeout);
  core.advance(core.next_deadline());
  EXPECT_EQ(core.role(), Role::Candidate);
}

/// A follower whose leader, s2, has fallen silent. Of s3 it has never heard anything.
class RaftPreVote : public RaftFollower {
protected:
  RaftPreVote() { hear_leader(kBegin); }

  /// Its next attempt: whom it has asked for a pre-vote.
  std::map<std::string, SendId> stand() {
    core.advance(now = core.next_deadline());
    std::map<std::string, SendId> asked;
    for (const auto& action : core.take_actions()) {
      if (const auto* write = std::get_if<SaveBallot>(&action)) core.persisted(write->write, now);
      const auto* send = std::get_if<Send>(&action);
      if (send != nullptr && std::holds_alternative<raftwire::PreVoteRequest>(send->message))
        asked[send->server] = send->id;
    }
    return asked;
  }

  Time now = kBegin;
};

TEST_F(RaftPreVote, KeepsItsTermWhileItIsCutOff) {
  for (int attempt = 0; attempt < 3; ++attempt) {
    const auto asked = stand();
    ASSERT_EQ(asked.size(), 2U);
    for (const auto& [_, send] : asked)
      core.failed(send, now);
  }
  EXPECT_EQ(core.term(), 4U);
}

TEST_F(RaftPreVote, BelievesOneThatHasNamedItselfWhenItClosesTwice) {
  core.closed(stand().at("s2"), now);
  EXPECT_EQ(core.term(), 4U);
  core.closed(stand().at("s2"), now);
  EXPECT_EQ(core.term(), 5U);
}

TEST_F(RaftPreVote, StandsWithoutAVoteOfItsOwnThoughNobodyCanBeAsked) {
  auto durable = handed_over();
  durable.configurations.push_back({4, {{{raftwire::Suffrage::Voter, "s2", "s2:1"}}}});
  Core removed{settings_of_s1(), durable, sizes, [] { return std::uint64_t{0}; }, kBegin};
  removed.advance(now = removed.next_deadline());
  removed.closed(std::get<Send>(removed.take_actions().back()).id, now);
  ASSERT_EQ(removed.term(), 5U);
  removed.advance(removed.next_deadline());
  EXPECT_EQ(removed.term(), 6U);
}

TEST_F(RaftPreVote, TakesForAYesWhoClosesOnTheQuestionUntilItNamesItself) {
  core.closed(stand().at("s3"), now);
  EXPECT_EQ(core.term(), 5U);
  EXPECT_FALSE(stand().contains("s3"));
  EXPECT_EQ(core.term(), 6U);
  static_cast<void>(stand());
  hear(raftwire::PreVoteRequest{header_of("s3", "s3:1"), 5, 5, 4}, now);
  const auto term = core.term();
  static_cast<void>(stand());
  EXPECT_EQ(core.term(), term);
}

/// What it answers to what no peer may send, and whether it says so aloud.
struct Reaction {
  std::string error;
  bool violation = false;
};

Reaction reaction_of(Core& core, const raftwire::Request& request) {
  Reaction reaction;
  core.receive(99, request, kBegin);
  for (const auto& action : core.take_actions()) {
    if (const auto* answer = std::get_if<Answer>(&action)) reaction.error = answer->error;
    reaction.violation = reaction.violation || std::holds_alternative<Violation>(action);
  }
  return reaction;
}

TEST_F(RaftFollower, RefusesATermFarAhead) {
  const auto far = core.term() + kTermJumpMax + 1;
  const auto from = header_of("s2", "s2:1");
  const raftwire::Request requests_of_it[] = {
      raftwire::AppendEntriesRequest{from, far, "s2:1", 0, 0, {}, 0},
      raftwire::RequestVoteRequest{from, far, "s2:1", 9, far - 1, true},
      raftwire::PreVoteRequest{from, far, 9, far - 1},
      raftwire::InstallSnapshotRequest{from, 1, far, "s2:1", 9, far - 1, {}, {}, 1, 0}};
  for (const auto& request : requests_of_it) {
    EXPECT_EQ(reaction_of(core, request).error, "term out of range") << request.index();
    EXPECT_EQ(core.term(), 4U);
  }
}

TEST_F(RaftFollower, TruncatesNothingThatIsCommitted) {
  const std::vector<raftwire::Entry> other{{3, 5, raftwire::EntryType::Command, "other", {}}};
  const auto reaction = reaction_of(
      core, raftwire::AppendEntriesRequest{header_of("s2", "s2:1"), 5, "s2:1", 2, 4, other, 0});
  EXPECT_TRUE(reaction.violation);
  EXPECT_EQ(reaction.error, "committed entry 3 contradicted");
  EXPECT_EQ(core.log().last_index(), 5U);
  EXPECT_EQ(core.log().term(3), 4U);
}

TEST_F(RaftFollower, StaysContradictedWhateverHeartbeatsCome) {
  const auto heard = core.last_contact();
  const auto later = heard + std::chrono::seconds{1};
  hear(raftwire::AppendEntriesRequest{header_of("s2", "s2:1"), 4, "s2:1", 3, 3, {}, 0}, later);
  hear_leader(later);
  EXPECT_EQ(core.contradicted_since(), heard);
  hear(raftwire::AppendEntriesRequest{header_of("s2", "s2:1"), 4, "s2:1", 5, 4, {}, 0}, later);
  EXPECT_EQ(core.contradicted_since(), std::nullopt);
}

/// It has a state that was restored by a leader which nobody else heard of; the next one led
/// without.
TEST_F(RaftFollower, AgreesToNothingThatContradictsItsSnapshot) {
  const auto members = raftwire::encode_configuration(core.configurations().latest());
  const auto snapshot = [&](std::uint64_t index, std::uint64_t term) {
    return raftwire::InstallSnapshotRequest{
        header_of("s2", "s2:1"), 1, term, "s2:1", index, term, {}, members, 1, 0};
  };
  hear(snapshot(50, 5), kBegin);
  core.snapshot_ready(requests, kBegin);
  for (const auto& action : core.take_actions()) {
    if (const auto* write = std::get_if<SaveBallot>(&action)) core.persisted(write->write, kBegin);
    if (const auto* write = std::get_if<InstallSnapshot>(&action))
      core.persisted(write->write, kBegin);
  }
  ASSERT_EQ(core.commit_index(), 50U);

  const std::vector<raftwire::Entry> other{{6, 6, raftwire::EntryType::Command, "other", {}}};
  const auto entries = [&](std::uint64_t previous, std::uint64_t term, const auto& what) {
    return raftwire::AppendEntriesRequest{
        header_of("s3", "s3:1"), 6, "s3:1", previous, term, what, 0};
  };
  auto reaction = reaction_of(core, entries(5, 4, other));
  EXPECT_TRUE(reaction.violation);
  EXPECT_EQ(reaction.error, "committed entry 6 contradicted");
  reaction = reaction_of(core, entries(20, 6, std::vector<raftwire::Entry>{}));
  EXPECT_EQ(reaction.error, "committed entry 20 contradicted");
  hear(snapshot(30, 6), kBegin);
  core.snapshot_ready(requests, kBegin);
  reaction = {};
  for (const auto& action : core.take_actions()) {
    if (const auto* answer = std::get_if<Answer>(&action)) reaction.error = answer->error;
  }
  EXPECT_EQ(reaction.error, "committed entry 30 contradicted");
  EXPECT_EQ(core.log().last_index(), 50U);
}

TEST_F(RaftCore, StepsDownLoudlyBesideAnotherLeaderOfItsTerm) {
  core.change(1, {ServerChange::Kind::AddNonvoter, "s2", "s2:1", 0}, now);
  settle();
  const auto term = core.term();
  const raftwire::Header from{raftwire::kProtocolVersion, raftwire::HeaderForm::New, "s2", "s2:1"};
  const auto reaction =
      reaction_of(core, raftwire::AppendEntriesRequest{from, term, "s2:1", 0, 0, {}, 0});
  EXPECT_TRUE(reaction.violation);
  EXPECT_EQ(reaction.error, "another leader in term " + std::to_string(term));
  EXPECT_EQ(core.role(), Role::Follower);
  EXPECT_EQ(core.term(), term);
}

TEST_F(RaftCore, TakesNothingFromStrangersWhereItVotesAlone) {
  const auto term = core.term();
  const auto last = core.log().last_index();
  const raftwire::Header from{raftwire::kProtocolVersion, raftwire::HeaderForm::New, "s9", "s9:1"};
  const raftwire::Header old{raftwire::kProtocolVersion, raftwire::HeaderForm::Old, {}, {}};
  const std::vector<raftwire::Entry> other{
      {1, term + 1, raftwire::EntryType::Command, "other", {}}};
  const raftwire::Request requests[] = {
      raftwire::AppendEntriesRequest{from, term + 1, "s9:1", 0, 0, other, 1},
      raftwire::AppendEntriesRequest{old, term + 1, "s9:1", 0, 0, other, 1},
      raftwire::RequestVoteRequest{from, term + 1, "s9:1", 9, term + 1, true},
      raftwire::RequestVoteRequest{old, term + 1, "s9:1", 9, term + 1, true},
      raftwire::PreVoteRequest{from, term + 1, 9, term + 1},
      raftwire::InstallSnapshotRequest{from, 1, term + 1, "s9:1", 9, term, {}, {}, 1, 0},
      raftwire::TimeoutNowRequest{from}};
  for (const auto& request : requests) {
    EXPECT_EQ(reaction_of(core, request).error, "not a member of this cluster") << request.index();
    EXPECT_EQ(core.role(), Role::Leader);
    EXPECT_EQ(core.term(), term);
    EXPECT_EQ(core.log().last_index(), last);
  }
}

TEST_F(RaftSuccessor, CampaignsInALaterTermOnceThatIsDurable) {
  core.campaign(kBegin);
  EXPECT_EQ(core.role(), Role::Candidate);
  EXPECT_EQ(core.term(), 5U);
  const auto actions = core.take_actions();
  ASSERT_EQ(actions.size(), 1U);
  const auto* write = std::get_if<SaveBallot>(actions.data());
  ASSERT_NE(write, nullptr);
  EXPECT_EQ(write->ballot, (Ballot{5, "s1:1"}));

  core.persisted(write->write, kBegin);
  std::size_t asked = 0;
  for (const auto& action : core.take_actions()) {
    const auto* send = std::get_if<Send>(&action);
    ASSERT_NE(send, nullptr);
    const auto& vote = std::get<raftwire::RequestVoteRequest>(send->message);
    EXPECT_FALSE(vote.leadership_transfer); // the others know no other leader than this one
    ++asked;
  }
  EXPECT_EQ(asked, 2U);
}

TEST_F(RaftSuccessor, SendsNothingLateWhoseAnswerIsForgotten) {
  core.campaign(kBegin);
  const auto actions = core.take_actions();
  core.failed_all(kBegin);
  core.persisted(std::get<SaveBallot>(actions.at(0)).write, kBegin);
  for (const auto& action : core.take_actions())
    EXPECT_FALSE(std::holds_alternative<Send>(action));
}

TEST_F(RaftSuccessor, ForgetsWhatWillHaveNoAnswer) {
  core.campaign(kBegin);
  auto actions = core.take_actions();
  core.persisted(std::get<SaveBallot>(actions.at(0)).write, kBegin);
  actions = core.take_actions();
  core.failed_all(kBegin);
  EXPECT_EQ(core.role(), Role::Candidate); // the next round is due as before
  const auto due = core.next_deadline();
  core.advance(due);
  core.answered(
      std::get<Send>(core.take_actions().back()).id, raftwire::PreVoteAnswer{{}, 6, true}, {}, due);
  EXPECT_EQ(core.term(), 6U);
}

} // namespace
} // namespace switchyard::raft
