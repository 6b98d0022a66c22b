#include <switchyard/dial.h>

#include <plugins/catalog/archive/connections.hpp>
#include <plugins/catalog/archive/dialogue.hpp>
#include <proto/sniff/tag.hpp>

#include <utility>

namespace switchyard::catalog {
namespace {

// Archives at once, and connections with those that wait.
constexpr std::size_t kThreads = 4;
constexpr std::size_t kConnectionsMax = 32;

// How long raft may take to answer what it was given before.
constexpr std::chrono::seconds kRaftLimit{5};

// For the answer to a restore that raft has done.
constexpr std::chrono::milliseconds kAnswerLimit{500};

// Connections to other servers are begun there.
constexpr std::uint32_t kDiallingLoop = 0;

// For a majority to have another state.
constexpr std::chrono::nanoseconds kRestoreLimit = std::chrono::minutes{10};

} // namespace

/// A connection to another server on its way.
struct ArchiveConnections::Dialled {
  ArchiveConnections& connections;
  const Line& client;
  std::string address;
  std::promise<std::shared_ptr<Line>> line;
};

ArchiveConnections::ArchiveConnections(Server& server)
    : server_{server}, loops_{server.host()}, restore_{server.host(), SY_RAFT_RESTORE} {}

void ArchiveConnections::open() {
  workers_.start(server_.host(), "catalog-archive", kThreads);
  const std::lock_guard lock{mutex_};
  open_ = true;
  closed_ = false;
}

void ArchiveConnections::close() {
  {
    const std::lock_guard lock{mutex_};
    if (restoring_ != 0) {
      throw Failure{
          SY_BUSY, "a backup is being restored: try again once a majority of the servers has it"};
    }
    closed_ = true;
  }
  static_cast<void>(answers_.wait(kAnswerLimit));
  end_work();
}

void ArchiveConnections::end_work() {
  {
    const std::lock_guard lock{mutex_};
    open_ = false;
  }
  end_all();
  workers_.end();
}

void ArchiveConnections::stop() {
  end_work();
  if (!outstanding_.wait(kRaftLimit)) {
    throw Failure{SY_TIMED_OUT, "raft has not answered about an archive"};
  }
}

void ArchiveConnections::leave(std::function<void()> done) {
  {
    const std::lock_guard lock{mutex_};
    open_ = false;
    if (!lines_.empty()) {
      left_ = std::move(done);
      return;
    }
  }
  done();
}

void ArchiveConnections::end_all() {
  const std::lock_guard lock{mutex_};
  for (const auto& line : lines_)
    line->end(SY_CLOSE_DRAINED);
  if (!lines_.empty()) static_cast<void>(loops_.post(kDiallingLoop, [this] { cancel_dials(); }));
}

sy_status ArchiveConnections::serve(Connection& offered) {
  const std::lock_guard lock{mutex_};
  if (!open_) return SY_CANCELLED;
  if (lines_.size() >= kConnectionsMax) return SY_LIMIT;
  const auto line = std::make_shared<Line>(loops_, std::move(offered));
  lines_.insert(line);
  ++dialogues_;
  workers_.post([this, line] {
    const auto reason = Dialogue{server_, *this, *line}.hold();
    --dialogues_;
    end(line, reason);
  });
  return SY_OK;
}

bool ArchiveConnections::crowded() const noexcept {
  return dialogues_ > kThreads;
}

void ArchiveConnections::end(const std::shared_ptr<Line>& line, sy_close_reason reason) {
  line->end(reason);
  std::function<void()> left;
  {
    const std::lock_guard lock{mutex_};
    lines_.erase(line);
    if (lines_.empty()) left.swap(left_);
  }
  if (left) left();
}

std::future<sy_status> ArchiveConnections::verify() {
  const auto verified = std::make_shared<std::promise<sy_status>>();
  const auto done = [verified, token = outstanding_.begin()](const RaftOutcome& outcome) {
    verified->set_value(outcome.status);
  };
  const auto status = server_.raft().verify(server_.config().rpc_hold_timeout, done);
  if (status != SY_OK) verified->set_value(status);
  return verified->get_future();
}

std::future<std::string> ArchiveConnections::restore(const StateFile& file, std::uint64_t index) {
  const auto told = std::make_shared<std::promise<std::string>>();
  if (!begin_restore()) throw Failure{SY_CANCELLED, "this server is going away"};
  const auto done = [this, told, token = outstanding_.begin()](const RaftOutcome& outcome) {
    restore_ended();
    const auto why = outcome.error.empty() ? "raft takes no state now" : outcome.error;
    told->set_value(outcome.status == SY_OK ? "" : std::string{why});
  };
  const auto raft = restore_.lease();
  const auto begin = [&](sy_raft_done ended, void* context) {
    const auto limit = static_cast<std::uint64_t>(kRestoreLimit.count());
    return raft ? raft->restore(raft.provider(), file.descriptor(), index, limit, ended, context)
                : SY_REVOKED;
  };
  const auto status = begin_raft_call(server_.host(), done, begin);
  if (status != SY_OK) done({status, 0, {}, {}});
  return told->get_future();
}

bool ArchiveConnections::begin_restore() {
  const std::lock_guard lock{mutex_};
  if (!closed_) ++restoring_;
  return !closed_;
}

void ArchiveConnections::restore_ended() {
  const std::lock_guard lock{mutex_};
  --restoring_;
}

std::shared_ptr<Line> ArchiveConnections::dial(const std::string& address, const Line& client) {
  auto dialled = std::make_unique<Dialled>(Dialled{*this, client, address, {}});
  auto line = dialled->line.get_future();
  const auto error = loops_.post(kDiallingLoop, [this, dialled = std::move(dialled)]() mutable {
    begin_dial(std::move(dialled));
  });
  if (error) throw Failure{error.value(), "this server is going away"};
  return line.get();
}

void ArchiveConnections::begin_dial(std::unique_ptr<Dialled> dialled) {
  sy_dial_options options{};
  options.struct_size = sizeof options;
  options.tls = SY_DIAL_OUTGOING;
  options.tag = sniff::kSnapshotTag;
  options.use_certificate = 1;
  options.address = to_c(std::string_view{dialled->address});
  options.server_name = to_c(std::string_view{server_.config().server_name});
  const auto& host = server_.host();
  const auto status = dialled->client.ended() // then cancel_dials() may have been here already
                          ? SY_CANCELLED
                          : host.require<sy_dial>().dial(
                                host.get(), &options, &ArchiveConnections::dialled, dialled.get());
  dials_.insert(dialled.get());
  auto* const context = dialled.release();
  if (status != SY_OK) ArchiveConnections::dialled(context, status, nullptr, nullptr);
}

void ArchiveConnections::cancel_dials() const {
  const auto& host = server_.host();
  for (auto* const dialled : dials_)
    host.require<sy_dial>().cancel(host.get(), dialled);
}

void ArchiveConnections::dialled(
    void* context, sy_status status, sy_connection* raw, const sy_error* error) {
  const std::unique_ptr<Dialled> dialled{static_cast<Dialled*>(context)};
  auto& self = dialled->connections;
  self.dials_.erase(dialled.get());
  if (status != SY_OK) {
    std::string why = error == nullptr ? "" : static_cast<const char*>(error->text);
    if (why.empty()) why = "the leader was not dialled: " + to_error_code(status).message();
    dialled->line.set_exception(std::make_exception_ptr(Failure{status, why}));
    return;
  }
  Connection connection{raw};
  const std::lock_guard lock{self.mutex_};
  const auto line = std::make_shared<Line>(self.loops_, std::move(connection));
  self.lines_.insert(line);
  dialled->line.set_value(line);
}

} // namespace switchyard::catalog
