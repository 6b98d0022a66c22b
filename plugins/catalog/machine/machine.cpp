#include <plugins/catalog/machine/apply.hpp>
#include <plugins/catalog/machine/current.hpp>
#include <plugins/catalog/machine/image.hpp>
#include <plugins/catalog/machine/machine.hpp>
#include <plugins/catalog/state/imported.hpp>
#include <plugins/catalog/state/nodes.hpp>
#include <plugins/catalog/state/services.hpp>
#include <plugins/catalog/store/key.hpp>

#include <filesystem>
#include <system_error>
#include <utility>

namespace switchyard::catalog {
namespace {

namespace fs = std::filesystem;

// Commands after which what they have changed is made durable, so that raft's log can be cut.
constexpr std::uint64_t kFlushCommands = 50'000;

/// The state of an older version lacks the table of who speaks Connect for a service.
void add_tables(Store& store) {
  const Key marker{Table::Meta, "connected"};
  auto transaction = store.begin();
  std::string record;
  if (transaction.get(marker, record)) return;
  const auto add = [](Transaction& own) {
    for (const auto& node : nodes::list(own)) {
      for (const auto& service : services::list_of_node(own, node.node))
        services::restore(own, node.node, service);
    }
  };
  add(transaction);
  for (const auto& peer : peers_of(transaction))
    at_peer(transaction, peer, add);
  transaction.put(marker, "");
  store.commit(transaction, store.applied());
}

} // namespace

Machine::Machine(
    const Host& host,
    std::string directory,
    ClosingStates& closing,
    Watches& watches,
    LockDelays& lock_delays,
    const RaftConsensus& raft,
    Told leadership)
    : host_{host},
      directory_{std::move(directory)},
      closing_{closing},
      watches_{watches},
      lock_delays_{lock_delays},
      raft_{raft},
      leadership_{std::move(leadership)} {
  std::error_code error;
  fs::create_directory(directory_, error);
  if (!error) fs::permissions(directory_, fs::perms::owner_all, error);
  if (error)
    throw Failure{
        SY_INVALID, "config.data_dir: cannot make " + directory_ + ": " + error.message()};
  name_ = open_current(directory_);
  store_ = open(name_);
  add_tables(*store_);
  watches_.replaced(store_->applied());
}

std::shared_ptr<Store> Machine::open(const std::string& name) {
  return std::make_shared<Store>(
      (fs::path{directory_} / name).string(),
      [this, name](std::uint64_t index) {
        if (is_current(name)) raft_.durable(index);
      },
      [host = host_](std::string_view line) {
        logged_at_boundary(
            host, [&] { host.log(SY_LOG_WARN, "RocksDB complains text=" + std::string{line}); });
      });
}

bool Machine::is_current(const std::string& name) const {
  const std::lock_guard lock{mutex_};
  return name == name_;
}

std::shared_ptr<Store> Machine::store() const {
  const std::lock_guard lock{mutex_};
  return store_;
}

std::uint64_t Machine::restores() const {
  const std::lock_guard lock{mutex_};
  return state_number(name_) - 1;
}

std::shared_ptr<const Snapshot> Machine::snapshot() const {
  return store()->snapshot();
}

std::uint64_t Machine::applied() {
  return store()->applied();
}

std::vector<std::string>
Machine::apply(std::span<const sy_raft_entry> entries, const Changes::GoOn& go_on) {
  if (entries.empty()) return {};
  const sessions::Delayed delayed = [&](const std::string& key, std::chrono::nanoseconds delay) {
    lock_delays_.add(key, delay, LockDelays::Clock::now());
  };
  auto store = this->store();
  auto transaction = store->begin(go_on);
  auto results = apply_all(transaction, entries, delayed);
  const auto last = entries.back().index;
  watches_.changed(last, store->commit(transaction, last));
  if (last - flushed_ >= kFlushCommands) {
    flushed_ = last;
    store->flush();
  }
  return results;
}

void Machine::check(std::span<const std::byte> command) const {
  rehearse([command](Changes& dropped, std::uint64_t index, const sessions::Delayed& delayed) {
    static_cast<void>(catalog::apply(dropped, index, command, delayed));
  });
}

void Machine::rehearse(
    const std::function<void(Changes&, std::uint64_t, const sessions::Delayed&)>& change) const {
  const auto store = this->store();
  auto dropped = store->trial();
  change(dropped, store->applied() + 1, [](const std::string&, std::chrono::nanoseconds) {});
}

std::function<void(Machine::Sink)> Machine::capture() {
  flushed_ = applied();
  // Raft cuts its log no further than the state is durable. What it was told before a swap of
  // either it has forgotten, and there may be nothing to flush.
  raft_.durable(store()->durable());
  store()->flush();
  return [this, state = snapshot()](const Sink& sink) {
    write_image(*state, [&](std::span<const std::byte> piece) {
      throw_if_leaving();
      sink(piece);
    });
  };
}

void Machine::restore(std::uint64_t index, const Source& source) {
  beside_name_ = next_state(name_);
  std::error_code error;
  fs::remove_all(fs::path{directory_} / beside_name_, error);
  try {
    beside_ = open(beside_name_);
    add_tables(*beside_); // while it is empty, or the next start would write every service anew
    read_image(*beside_, index, [&] {
      throw_if_leaving();
      return source();
    });
    beside_->flush_and_wait(); // a full disk is told here
  } catch (const std::exception&) {
    restored(false);
    throw;
  }
}

void Machine::throw_if_leaving() const {
  if (leaving_) throw Failure{SY_REVOKED, "the catalog is handed over"};
}

void Machine::restored(bool keep) {
  auto old = std::exchange(beside_, nullptr);
  auto old_name = beside_name_;
  if (!keep) { // nobody has read it
    old.reset();
    std::error_code left;
    fs::remove_all(fs::path{directory_} / old_name, left);
    return;
  }
  write_current(directory_, beside_name_);
  {
    const std::lock_guard lock{mutex_};
    store_.swap(old);
    std::swap(name_, old_name);
  }
  auto unread = old->close();
  old.reset();
  closing_.remove(std::move(unread), (fs::path{directory_} / old_name).string());
  raft_.durable(applied());
  watches_.replaced(applied());
  host_.log(SY_LOG_INFO, "a snapshot has replaced the state index=" + std::to_string(applied()));
}

} // namespace switchyard::catalog
