#include <plugins/catalog/archive/state_file.hpp>
#include <plugins/catalog/instance.hpp>
#include <plugins/catalog/interface/state.hpp>
#include <proto/msgpack/reader.hpp>
#include <proto/msgpack/writer.hpp>

#include <filesystem>

namespace switchyard::catalog {
namespace {

/// Opening the state writes to the disk. On a full one it is better left open, where it can still
/// be read. Throws Failure.
void prove_room(const std::string& directory) {
  constexpr std::size_t kBytes = 256 * 1024;
  std::error_code hidden;
  if (!std::filesystem::exists(directory, hidden) && !hidden) return; // it is made anew
  try {
    StateFile{directory}.append(std::vector<std::byte>(kBytes));
  } catch (const Failure& failure) {
    throw Failure{
        SY_CLOSED, "make room in " + directory + ", or mend it, and swap again: " + failure.what()};
  }
}

} // namespace

Instance::Instance(Host host, std::string_view config)
    : server_{host, parse_config(config)},
      endpoints_{server_},
      archives_{server_},
      dataplane_{dataplane(server_)},
      name_service_{name_service(server_)},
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
  server_.open();
  archives_.open();
  streams_.begin();
}

void Instance::drain(std::chrono::nanoseconds, DrainDone done) {
  streams_.end();
  server_.router().hold_no_more();
  server_.answer_who_waits();
  archives_.leave(done);
}

/// Hands over what the log does not say, as two objects of msgpack: which keys nobody may lock yet,
/// and whether there has been a leader. Early versions write and read only the first.
void Instance::quiesce(const StateSink& sink) {
  prove_room(server_.config().data_dir);
  archives_.close();
  streams_.end();
  server_.let_go();
  auto state = server_.lock_delays().save(LockDelays::Clock::now());
  msgpack::Writer{state}.boolean(server_.leadership().ever());
  sink.write(state);
}

void Instance::take_over(const State& state) {
  server_.lock_delays().load(state.data, LockDelays::Clock::now());
  msgpack::Reader reader{state.data};
  reader.skip();
  if (reader.boolean()) server_.leadership().inherit_ever();
  activate();
}

const void* Instance::query(std::string_view id) {
  return id == SY_CATALOG_STATE ? &state_table() : nullptr;
}

void Instance::stop() {
  archives_.stop();
  streams_.end();
  server_.close();
}

} // namespace switchyard::catalog
