#include <plugins/catalog/archive/state_file.hpp>
#include <plugins/catalog/instance.hpp>
#include <plugins/catalog/interface/state.hpp>
#include <proto/msgpack/reader.hpp>
#include <proto/msgpack/writer.hpp>

#include <sys/stat.h>

#include <filesystem>
#include <future>
#include <utility>

namespace switchyard::catalog {
namespace {

// Closing the state syncs four times or more and opening it nine, each within the host's 10 s.
constexpr std::chrono::seconds kSyncLimit{1};

// An observer that has kept their one thread for so long hangs.
constexpr std::chrono::seconds kObserverLimit{5};

// For other plugins to return from reads that were given up; none of them can read meanwhile.
constexpr std::chrono::seconds kForeignReadsLimit{2};

/// Throws Failure.
void write_some(const std::string& directory) {
  constexpr std::size_t kBytes = 256 * 1024;
  std::error_code hidden;
  if (!std::filesystem::exists(directory, hidden) && !hidden) return; // it is made anew
  try {
    StateFile file{directory};
    file.append(std::vector<std::byte>(kBytes));
    file.sync();
  } catch (const Failure& failure) {
    throw Failure{
        SY_CLOSED, "make room in " + directory + ", or mend it, and swap again: " + failure.what()};
  }
}

/// Device and inode, which are the same by every path. Zeros where there is none.
std::pair<std::uint64_t, std::uint64_t> identity_of(const std::string& directory) {
  struct stat found {};

  if (::stat(directory.c_str(), &found) != 0) return {};
  return {found.st_dev, found.st_ino};
}

} // namespace

Instance::Instance(Host host, std::string_view config)
    : server_{host, parse_config(config)},
      endpoints_{server_},
      archives_{server_},
      dataplane_{dataplane(server_)},
      name_service_{name_service(server_, endpoints_)},
      server_discovery_{server_discovery(server_, streams_)},
      subscription_{subscription(server_, streams_)} {
  add_status(endpoints_);
  add_kvs(endpoints_);
  add_catalog(endpoints_);
  add_health(endpoints_);
  add_sessions(endpoints_);
  add_coordinates(endpoints_);
  add_internal(endpoints_);
  add_operator(endpoints_);
  add_disabled(endpoints_);
  add_events(endpoints_, server_.config());
  add_intentions(endpoints_);
  add_federation_states(endpoints_);
  add_txn(endpoints_);
  add_config_entries(endpoints_);
  add_prepared_queries(endpoints_);
}

void Instance::activate() {
  foreign_reads_.admit();
  server_.open();
  archives_.open();
  streams_.begin();
}

std::string Instance::damage() const {
  const auto machine = server_.machine();
  return machine ? machine->damage() : "";
}

void Instance::health() {
  if (const auto found = damage(); !found.empty()) {
    throw Failure{
        SY_INTERNAL,
        "the state is damaged: stop the server and move the catalog's data_dir away, then raft "
        "makes it anew: " +
            found};
  }
  if (const auto key = server_.observers().hanging(kObserverLimit)) {
    throw Failure{
        SY_TIMED_OUT,
        "the observer '" + *key +
            "' does not return, and no other is told of changes: roll its plugin back, and if "
            "this lasts swap the catalog, which gives them a new thread"};
  }
}

void Instance::drain(std::chrono::nanoseconds, DrainDone done) {
  streams_.end();
  server_.router().hold_no_more();
  server_.answer_who_waits();
  archives_.leave(done);
}

/// On a disk that is full or slow the state is better left open, where it can still be read. Throws
/// Failure.
void Instance::try_disk() {
  const auto& directory = server_.config().data_dir;
  const auto trial = std::make_shared<std::packaged_task<void()>>([&] { write_some(directory); });
  auto ended = trial->get_future();
  disk_trial_.start(server_.host(), "catalog-disk", 1);
  disk_trial_.post([trial] { (*trial)(); });
  if (ended.wait_for(kSyncLimit) == std::future_status::timeout) {
    throw Failure{
        SY_TIMED_OUT,
        "the disk of " + directory +
            " is slow or busy, and no version might open it in time: try again later"};
  }
  disk_trial_.drop();
  ended.get();
}

/// Ends the reads of other plugins and the archives. Throws Failure, and then both go on.
void Instance::shut_others_out() {
  try {
    if (!foreign_reads_.give_up(kForeignReadsLimit)) {
      throw Failure{
          SY_TIMED_OUT,
          "another plugin does not return from a read of the state, which no version could open "
          "meanwhile: ask again once it has, or restart the server"};
    }
    archives_.close();
  } catch (const std::exception&) {
    foreign_reads_.admit();
    server_.observers().wake_all(); // who could not read waits for a catalog that does not come
    throw;
  }
}

void Instance::quiesce(const StateSink& sink) {
  const auto& directory = server_.config().data_dir;
  if (const auto found = damage(); !found.empty() && identity_of(directory).second != 0) {
    throw Failure{
        SY_INTERNAL,
        "the state is damaged, and might not be opened again: move " + directory +
            " away and ask again, then raft makes it anew: " + found};
  }
  try_disk();
  shut_others_out();
  streams_.end();
  server_.let_go();
  try {
    sink.write(handed_over());
  } catch (const std::exception&) { // nobody calls take_over() after a quiesce() that has failed
    activate();
    throw;
  }
}

/// What the log does not say, as objects of msgpack: which keys nobody may lock yet, whether there
/// has been a leader, device and inode of the directory, the datacenter, the ids of servers that
/// are Consuls. Early versions write and read fewer.
std::vector<std::byte> Instance::handed_over() {
  auto state = server_.lock_delays().save(LockDelays::Clock::now());
  const auto [device, inode] = identity_of(server_.config().data_dir);
  msgpack::Writer writer{state};
  writer.boolean(server_.leadership().ever());
  writer.unsigned_integer(device);
  writer.unsigned_integer(inode);
  writer.string(server_.config().datacenter);
  const auto consuls = server_.peers().consuls();
  writer.array(static_cast<std::uint32_t>(consuls.size()));
  for (const auto& id : consuls)
    writer.string(id);
  return state;
}

void Instance::take_over(const State& state) {
  server_.lock_delays().load(state.data, LockDelays::Clock::now());
  msgpack::Reader reader{state.data};
  reader.skip();
  if (reader.boolean()) server_.leadership().inherit();
  const auto& directory = server_.config().data_dir;
  const auto device = reader.unsigned_integer();
  const auto inode = reader.unsigned_integer();
  // Raft would take another cluster's state for this one's, if only its index is not too high.
  if (inode != 0 && identity_of(directory) != std::pair{device, inode}) {
    throw Failure{
        SY_INVALID,
        "data_dir " + directory +
            " is not the directory that was handed over: to move the state, stop the server first"};
  }
  const auto& datacenter = server_.config().datacenter;
  if (const std::string before{reader.string()}; !before.empty() && before != datacenter) {
    throw Failure{
        SY_INVALID,
        "datacenter would become " + datacenter + ", and every call for " + before +
            " fail: to rename it, stop the server first, and change it for raft and peering too"};
  }
  for (auto left = reader.array(); left != 0; --left) {
    const auto id = reader.string();
    if (reader.progress() != msgpack::Progress::Good) break;
    server_.peers().inherit_consul(id);
  }
  activate();
}

const void* Instance::query(std::string_view id) {
  return id == SY_CATALOG_STATE ? &state_table() : nullptr;
}

void Instance::stop() {
  archives_.stop();
  streams_.end();
  server_.close();
  disk_trial_.drop();
}

} // namespace switchyard::catalog
