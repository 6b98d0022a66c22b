#pragma once

#include <plugins/raft/driver/node.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <tests/peer/fake_host.hpp>

#include <fcntl.h>
#include <filesystem>
#include <future>
#include <thread>
#include <unistd.h>

namespace switchyard::raft {
using peer::FakeHost;

/// Other servers that never answer.
struct Nobody final : Node::Network {
  void send(std::vector<Outgoing>) override {}

  Time advance(Time) override { return Time::max(); }

  void forget() override {}
};

/// How a call has ended.
struct Ended {
  sy_status status = SY_OK;
  std::string result{};
  std::string error{};
};

/// A state machine that writes down what it applies. It is its own registration.
class Book {
public:
  [[nodiscard]] sy_registration* registration() noexcept {
    return reinterpret_cast<sy_registration*>(this);
  }

  [[nodiscard]] std::shared_ptr<const Machine> machine() {
    static const sy_journal kJournal{
        sizeof(sy_journal),
        0,
        nullptr,
        nullptr,
        [](sy_registration* of) -> sy_status {
          if (book(of).leaving) return SY_REVOKED;
          ++book(of).visits;
          return SY_OK;
        },
        [](sy_registration* of) { --book(of).visits; },
        nullptr};
    sy_raft_machine entry{};
    entry.struct_size = sizeof entry;
    entry.flags = persistent ? SY_RAFT_PERSISTENT : 0;
    entry.context = this;
    entry.applied = [](void* self) {
      const std::lock_guard heard{book(self).asked};
      const std::lock_guard lock{book(self).mutex};
      return book(self).last;
    };
    entry.apply = &Book::apply;
    entry.placed = [](void* self, std::uint32_t is) {
      const std::lock_guard lock{book(self).mutex};
      book(self).stands = is != 0;
    };
    entry.capture = [](void* self, void** view, sy_error*) -> sy_status {
      ++book(self).captures;
      *view = self;
      return SY_OK;
    };
    entry.write = [](void* self, void*, const sy_raft_sink* sink, sy_error*) -> sy_status {
      book(self).writes = true;
      const std::lock_guard idle{book(self).writing};
      while (book(self).dawdles && sink->write(sink, {}) == SY_OK)
        std::this_thread::yield();
      const auto& bytes = book(self).state;
      static_cast<void>(sink->write(sink, {bytes.data(), bytes.size()})); // raft knows the result
      return SY_OK;
    };
    entry.release = [](void*, void*) {};
    entry.restore =
        [](void* self, std::uint64_t index, const sy_raft_source* source, sy_error* error) {
          EXPECT_FALSE(book(self).has_two) << "what became of the last one was not told";
          book(self).beside = index;
          sy_bytes bytes{};
          if (source->read(source, &bytes) != SY_OK) return sy_status{SY_CLOSED};
          {
            const std::lock_guard lock{book(self).mutex};
            book(self).taken.assign(static_cast<const char*>(bytes.data), bytes.size);
          }
          book(self).applies = true;
          const std::lock_guard idle{book(self).busy};
          if (book(self).reads_on) book(self).read_on = source->read(source, &bytes);
          while (book(self).dawdles && source->read(source, &bytes) == SY_OK)
            std::this_thread::yield();
          if (book(self).taken == "no book") return fill(error, SY_INVALID, "this is no book");
          book(self).has_two = true;
          return sy_status{SY_OK};
        };
    entry.restored = [](void* self, std::uint32_t keep) {
      const std::lock_guard lock{book(self).mutex};
      book(self).has_two = false;
      if (keep != 0 && book(self).keeps) book(self).last = book(self).beside + book(self).boasts;
    };
    return std::make_shared<Machine>(kJournal, registration(), entry);
  }

  [[nodiscard]] std::vector<std::string> written() {
    const std::lock_guard lock{mutex};
    return commands;
  }

  /// The last snapshot that it was given, and where it stands.
  [[nodiscard]] std::pair<std::string, std::uint64_t> restored() {
    const std::lock_guard lock{mutex};
    return {taken, last};
  }

  [[nodiscard]] bool is_placed() {
    const std::lock_guard lock{mutex};
    return stands;
  }

  /// applied() is not answered while somebody else has it.
  std::mutex asked;
  /// Nor are apply() and restore().
  std::mutex busy;
  std::atomic<bool> applies = false; ///< apply() or restore() has been called
  /// Nor is write().
  std::mutex writing;
  std::atomic<bool> writes = false;       ///< write() has been called
  std::atomic<sy_status> read_on = SY_OK; ///< what restore() has heard last, after `busy`
  std::atomic<bool> dawdles = false;      ///< in those three, until it may give up
  std::atomic<int> captures = 0;
  std::atomic<bool> leaving = false;
  std::atomic<int> visits = 0; ///< that have not ended: it could not leave
  sy_status says = SY_OK;      ///< to every command
  bool persistent = false;     ///< before it is a machine
  std::string state = "book";  ///< what write() writes
  bool reads_on = true;        ///< in restore(), after `busy`
  bool keeps = true;           ///< what it has restored
  std::uint64_t boasts = 0;    ///< of so many entries more than it has restored

private:
  static Book& book(void* self) { return *static_cast<Book*>(self); }

  static sy_status apply(
      void* self,
      const sy_raft_entry* entries,
      std::size_t count,
      const sy_raft_results* results,
      sy_error* error) {
    auto& to = book(self);
    to.applies = true;
    const std::lock_guard idle{to.busy};
    while (to.dawdles) {
      if (const auto status = results->go_on(results); status != SY_OK) return status;
      std::this_thread::yield();
    }
    const std::lock_guard lock{to.mutex};
    if (to.says != SY_OK) std::snprintf(error->text, sizeof error->text, "no such command");
    for (std::size_t i = 0; i < count && to.says == SY_OK; ++i) {
      EXPECT_GT(entries[i].index, to.last);
      to.last = entries[i].index;
      to.commands.emplace_back(
          static_cast<const char*>(entries[i].data.data), entries[i].data.size);
      const auto result = std::to_string(to.commands.size());
      results->set(results, i, {result.data(), result.size()});
    }
    return to.says;
  }

  std::mutex mutex;
  std::vector<std::string> commands;
  std::uint64_t last = 0;
  std::uint64_t beside = 0;
  std::atomic<bool> has_two = false; ///< states: one of them restored
  std::string taken;
  bool stands = false;
};

constexpr std::uint64_t kSecond = 1'000'000'000;

class RaftNode : public testing::Test {
protected:
  RaftNode() {
    std::string path = std::filesystem::temp_directory_path() / "sy-raft-XXXXXX";
    directory = ::mkdtemp(path.data());
  }

  ~RaftNode() override {
    bring_down(*node);
    node.reset();
    std::filesystem::remove_all(directory);
  }

  /// As the plugin's stop(), and the host after it: no loop comes to it any more.
  void bring_down(Node& ending) {
    ending.end();
    host.on_loop(0, [&ending] { ending.stop_timer(); });
    host.settle();
  }

  [[nodiscard]] virtual NodeSettings settings() const {
    NodeSettings settings;
    settings.core.id = "s1";
    settings.core.address = "s1:1";
    settings.data_dir = directory;
    settings.log.segment_bytes = 65536;
    // These run on the machine's clock and its disk, which may both stand still.
    settings.write_limit = settings.quiet_limit = settings.sync_limit = std::chrono::minutes{1};
    settings.commands_limit = std::chrono::minutes{1};
    settings.apply_limit = std::chrono::minutes{5};
    return settings;
  }

  static raftwire::Configuration founders(std::size_t count) {
    raftwire::Configuration configuration;
    for (std::size_t i = 1; i <= count; ++i) {
      const auto name = "s" + std::to_string(i);
      configuration.servers.push_back({raftwire::Suffrage::Voter, name, name + ":1"});
    }
    return configuration;
  }

  /// Until `is`, or a minute.
  template <class Is>
  [[nodiscard]] static bool comes(Is is) {
    const auto limit = std::chrono::steady_clock::now() + std::chrono::seconds{60};
    for (; !is(); std::this_thread::yield()) {
      if (std::chrono::steady_clock::now() >= limit) return false;
    }
    return true;
  }

  /// Begins a call; its end comes later.
  template <class What>
  std::future<Ended> begin_call(What what) {
    auto promise = std::make_unique<std::promise<Ended>>();
    auto ended = promise->get_future();
    Call call{
        std::move(what),
        node->now() + std::chrono::hours{1},
        [](void* context, sy_status status, std::uint64_t, sy_bytes result, const sy_error* error) {
          const std::unique_ptr<std::promise<Ended>> told{
              static_cast<std::promise<Ended>*>(context)};
          const auto* text = error == nullptr ? "" : static_cast<const char*>(error->text);
          told->set_value({status, {static_cast<const char*>(result.data), result.size}, text});
        },
        promise.get()};
    EXPECT_EQ(node->call(std::move(call)), SY_OK);
    static_cast<void>(promise.release());
    return ended;
  }

  /// Ends when it is committed, or refused.
  Ended add_nonvoter(const std::string& name) {
    return begin_call(ServerChange{ServerChange::Kind::AddNonvoter, name, name + ":1", 0}).get();
  }

  /// Its result, once it is applied.
  std::string apply(const std::string& command) {
    const auto ended = begin_call(Call::Propose{command, {}}).get();
    EXPECT_EQ(ended.status, SY_OK) << ended.error;
    return ended.result;
  }

  [[nodiscard]] sy_raft_role role() const { return role(*node); }

  [[nodiscard]] static sy_raft_role role(Node& which) {
    sy_raft_role role = SY_RAFT_FOLLOWER;
    const auto status = which.state(
        [](void* context, const sy_raft_state* state) {
          *static_cast<sy_raft_role*>(context) = state->role;
        },
        &role);
    EXPECT_EQ(status, SY_OK);
    return role;
  }

  /// The same, once this server leads; false if it does not come to that. The clock stands still
  /// while it waits for the disk.
  bool adds_nonvoter(const std::string& name) {
    const auto limit = std::chrono::steady_clock::now() + std::chrono::seconds{60};
    while (std::chrono::steady_clock::now() < limit) {
      if (role() == SY_RAFT_FOLLOWER) host.advance(2 * kSecond);
      const auto ended = add_nonvoter(name);
      if (ended.status == SY_OK) return true;
      EXPECT_THAT(ended.status, testing::AnyOf(SY_RAFT_NOT_LEADER, SY_RAFT_NOT_NOW)) << ended.error;
      std::this_thread::yield();
    }
    return false;
  }

  std::vector<std::string> members() {
    std::vector<std::string> names;
    const auto status = node->state(
        [](void* context, const sy_raft_state* state) {
          for (std::size_t i = 0; i < state->server_count; ++i)
            static_cast<std::vector<std::string>*>(context)->emplace_back(
                view(state->servers[i].id));
        },
        &names);
    EXPECT_EQ(status, SY_OK);
    return names;
  }

  [[nodiscard]] std::shared_ptr<const int> file_of(std::string_view content) const {
    const auto name = directory + "-state";
    const int file = ::open(name.c_str(), O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    EXPECT_EQ(::write(file, content.data(), content.size()), static_cast<ssize_t>(content.size()));
    ::unlink(name.c_str());
    return {new int{file}, [](const int* descriptor) {
              ::close(*descriptor);
              delete descriptor;
            }};
  }

  /// Until what has been posted to Node::files() has run; not what that has posted in turn.
  void wait_for_files() {
    const auto reached = std::make_shared<std::promise<void>>();
    auto end = reached->get_future();
    node->files().post([reached] { reached->set_value(); });
    ASSERT_EQ(end.wait_for(std::chrono::seconds{60}), std::future_status::ready)
        << "the thread of the files hangs";
  }

  FakeHost host;
  const Metrics metrics{Host{host.get()}};
  Nobody nobody;
  Book one;
  Book two;
  Book three;
  std::string directory;
  std::unique_ptr<Node> node =
      std::make_unique<Node>(Host{host.get()}, metrics, NodeSettings{}, nobody);

  /// For a directory that is known now.
  void make() { node = std::make_unique<Node>(Host{host.get()}, metrics, settings(), nobody); }

  void restart() {
    bring_down(*node);
    make();
  }

  /// Leads alone, with a nonvoter that is nowhere; `one` has applied "a".
  void lead_with_one() {
    make();
    node->begin(founders(1));
    node->bind(one.machine());
    ASSERT_TRUE(adds_nonvoter("s2"));
    EXPECT_EQ(apply("a"), "1");
  }
};

} // namespace switchyard::raft
