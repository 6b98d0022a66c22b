#include <plugins/catalog/archive/connections.hpp>
#include <plugins/catalog/archive/dialogue.hpp>
#include <proto/msgpack/extent.hpp>
#include <proto/snapshot/archive_reader.hpp>
#include <proto/snapshot/archive_writer.hpp>

#include <chrono>

namespace switchyard::catalog {
namespace {

using std::chrono::steady_clock;
using std::chrono::system_clock;

constexpr std::int64_t kSave = 0;
constexpr std::int64_t kRestore = 1;

constexpr msgpack::Limits kRequestLimits{.bytes_max = 64U << 10};
constexpr std::size_t kPieceBytes = 64U << 10;

// How long the leader may take to have an archive ready, or to take one in.
constexpr std::chrono::nanoseconds kLeaderPatience = std::chrono::minutes{10};

// How long a client may go on sending what nobody wants, before it reads why.
constexpr std::chrono::seconds kLeaveLimit{10};

constexpr const char* kNoRoom = "unpacked, the archive takes more than half of what is free in the "
                                "catalog's data_dir on the leader: make room there";

/// What an archive says of `state`. Consul has the term of the last command there; it has no
/// meaning to who restores. Nothing while raft is being replaced.
std::optional<snapshot::Meta>
describe(const RaftConsensus& raft, std::uint64_t index, std::uint64_t size) {
  snapshot::Meta meta;
  meta.index = index;
  meta.size = size;
  const auto told = raft.state([&](const sy_raft_state& state) {
    meta.term = state.term;
    meta.configuration_index = state.configuration_index;
    for (std::size_t at = 0; at < state.server_count; ++at) {
      const auto& server = state.servers[at];
      meta.configuration.servers.push_back(
          {server.voter != 0 ? raftwire::Suffrage::Voter : raftwire::Suffrage::Nonvoter,
           std::string{view(server.id)},
           std::string{view(server.address)}});
    }
  });
  if (told != SY_OK) return std::nullopt;
  const auto now = system_clock::now().time_since_epoch();
  meta.id = std::to_string(meta.term) + "-" + std::to_string(index) + "-" +
            std::to_string(std::chrono::duration_cast<std::chrono::milliseconds>(now).count());
  return meta;
}

} // namespace

sy_close_reason Dialogue::hold() {
  try {
    const auto request = read_request();
    if (!request) return SY_CLOSE_PROTOCOL_ERROR;
    try {
      follow(*request);
    } catch (const Failure& failure) {
      if (answered_) throw; // what is cut is no archive, and who reads it sees that
      refuse(failure.what());
    }
    leave();
    return SY_CLOSE_FINISHED;
  } catch (const std::exception&) {
    return SY_CLOSE_PEER_GONE; // or it was ended here, with the reason of that
  }
}

/// Nothing for what is no request: it is not answered.
std::optional<consul::SnapshotRequest> Dialogue::read_request() {
  msgpack::Extent extent{kRequestLimits};
  const auto due = steady_clock::now() + Line::kPatience;
  for (;;) {
    const auto before = received_.size();
    received_.resize(before + kPieceBytes);
    const auto came = client_.read(std::span{received_}.subspan(before), due - steady_clock::now());
    received_.resize(before + came);
    if (received_.size() == before) return std::nullopt;
    const auto size = extent.scan(received_);
    if (!size) return std::nullopt;
    if (!*size) continue;
    request_bytes_ = **size;
    auto request =
        consul::decode<consul::SnapshotRequest>(std::span{received_}.first(request_bytes_));
    if (!request) return std::nullopt;
    return *std::move(request);
  }
}

/// All of `memory` is filled, unless the client has no more to say: in time, for there are few
/// threads, and whoever sends a byte now and then would keep one for days.
std::span<const std::byte> Dialogue::next_piece(std::span<std::byte> memory) {
  const auto due = steady_clock::now() + Line::kPatience;
  std::size_t size = 0;
  while (size < memory.size()) {
    const auto came = client_.read(memory.subspan(size), due - steady_clock::now());
    if (came == 0) break;
    size += came;
  }
  return memory.first(size);
}

void Dialogue::follow(const consul::SnapshotRequest& request) {
  if (!request.datacenter.empty() && request.datacenter != server_.config().datacenter) {
    return refuse(kNoPath);
  }
  if (!request.allow_stale) {
    std::string leader;
    const auto found = [&] {
      leader = server_.router().other_leader();
      return !leader.empty() || leads(request);
    };
    if (!held_until(found)) return refuse(kNoLeader);
    if (!leader.empty()) return forward(leader);
  }
  switch (request.op) {
  case kSave: return save();
  case kRestore:
    if (request.allow_stale) return refuse("stale not allowed for restore");
    return restore();
  default: return refuse("unrecognized snapshot op " + quote_character(request.op));
  }
}

/// As long as a call is held without a leader. A swap of raft, or of this plugin, looks like that.
/// Who waits for this thread may need no leader: a stale save is the backup of an outage.
bool Dialogue::held_until(const std::function<bool()>& reached) const {
  const auto due = steady_clock::now() + server_.config().rpc_hold_timeout;
  while (!reached()) {
    if (steady_clock::now() >= due || !server_.router().holds() || connections_.crowded())
      return false;
    client_.pause();
  }
  return true;
}

/// For a save it must have all that was acknowledged; a restore needs nothing of the old state.
bool Dialogue::leads(const consul::SnapshotRequest& request) const {
  const auto& leadership = server_.leadership();
  if (request.op != kSave) return leadership.leader().here;
  return leadership.ready() && client_.wait(connections_.verify()) == SY_OK;
}

/// The leader is told the same, and what it says is the answer.
void Dialogue::forward(const std::string& address) {
  const auto leader = connections_.dial(address, client_);
  try {
    if (client_.ended()) throw Failure{SY_CANCELLED, "the connection has ended"};
    pass_on_request(*leader);
    pass_on_answer(*leader, address);
  } catch (const std::exception&) {
    connections_.end(leader, SY_CLOSE_PEER_GONE);
    throw;
  }
  connections_.end(leader, SY_CLOSE_FINISHED);
}

void Dialogue::pass_on_request(Line& leader) {
  std::span<const std::byte> piece{received_};
  std::vector<std::byte> memory(kPieceBytes);
  while (!piece.empty()) {
    try {
      leader.write(piece);
    } catch (const Failure&) {
      return; // it has heard enough, and may have said why
    }
    piece = next_piece(memory);
  }
  leader.finish();
}

/// A leader that has frozen would hold this thread, one of few, for all of kLeaderPatience.
void Dialogue::pass_on_answer(Line& leader, const std::string& address) {
  std::vector<std::byte> memory(kPieceBytes);
  int missed = 0; // once may be a swap of raft, or a late heartbeat
  auto size = leader.read(memory, kLeaderPatience, [&] {
    missed = server_.router().other_leader() == address ? 0 : missed + 1;
    return missed < 2;
  });
  if (size == 0) return refuse("failed to decode response: EOF");
  answered_ = true;
  for (; size != 0; size = leader.read(memory))
    client_.write(std::span{memory}.first(size));
}

/// The state lies in a file first: an archive says its size before it, and a slow client does not
/// hold on to an old state.
void Dialogue::save() {
  const auto machine = server_.machine();
  // An archive of nothing would be taken for a backup, and restored.
  if (!machine || machine->applied() == 0) return refuse(kNoLeader);
  StateFile file{server_.config().data_dir};
  std::uint64_t index = 0;
  {
    const auto state = machine->snapshot();
    index = state->index();
    write_image(*state, [&](std::span<const std::byte> piece) {
      if (client_.ended()) throw Failure{SY_CANCELLED, "the connection has ended"};
      file.append(piece);
    });
  }
  std::optional<snapshot::Meta> meta;
  if (!held_until(
          [&] { return (meta = describe(server_.raft(), index, file.size())).has_value(); }))
    return refuse(kNoLeader);
  consul::SnapshotResponse response;
  response.index = index;
  server_.leadership().describe(response);
  answer(response);

  std::vector<std::byte> archive;
  std::vector<std::byte> memory(kPieceBytes);
  snapshot::ArchiveWriter writer{*meta, system_clock::to_time_t(system_clock::now()), archive};
  while (writer.remaining() > 0) {
    const auto read = file.read(file.size() - writer.remaining(), memory);
    writer.write(std::span{memory}.first(read), archive);
    client_.write(archive);
    archive.clear();
  }
  writer.finish(archive);
  client_.write(archive);
}

/// Nothing of it counts before all of it has come and its digests are right.
void Dialogue::restore() {
  StateFile file{server_.config().data_dir};
  const auto meta = unpack(file);
  const auto fail = [this](const std::string& why) {
    server_.host().log(SY_LOG_WARN, "restoring an archive has failed why=" + why);
    refuse(why);
  };
  if (!meta) return fail(meta.error().sentence);
  std::optional<bool> mixed;
  if (!held_until([&] { return (mixed = server_.has_consul_servers()).has_value(); }))
    return refuse(kNoLeader);
  if (*mixed && knows_of_peers(source_of(file)))
    return fail("a server of the cluster is a Consul that does not know the peerings or exports in "
                "this archive: remove such servers first");
  const auto owed = connections_.owe_answer();
  const auto why = client_.wait(connections_.restore(file, meta->index));
  if (!why.empty()) return fail("Raft error when restoring snapshot: " + why);
  server_.host().log(
      SY_LOG_WARN,
      "a client has put an archive in the place of the cluster's state archive_index=" +
          std::to_string(meta->index));
  server_.restored();
  answer({});
}

/// Reads `file` for as long as the client's connection lasts.
ImageSource Dialogue::source_of(const StateFile& file) const {
  return [this,
          &file,
          memory = std::vector<std::byte>(kPieceBytes),
          offset = std::uint64_t{0}]() mutable {
    if (client_.ended()) throw Failure{SY_CANCELLED, "the connection has ended"};
    const auto size = file.read(offset, memory);
    offset += size;
    return std::span{memory}.first(size);
  };
}

snapshot::Result<snapshot::Meta> Dialogue::unpack(StateFile& file) {
  snapshot::ArchiveReader reader;
  std::vector<std::byte> memory(kPieceBytes);
  std::vector<std::byte> state(kPieceBytes);
  auto piece = std::span<const std::byte>{received_}.subspan(request_bytes_);
  do {
    for (bool more = true; more;) { // with nothing left to take, for what did not fit
      const auto step = reader.read(piece, state);
      if (!step) return step.error();
      file.append(std::span{state}.first(step->given));
      // A state is to be made of it; and on a full disk the one that there is takes no command.
      if (file.room() < file.size()) throw Failure{SY_LIMIT, kNoRoom};
      piece = piece.subspan(step->taken);
      more = !piece.empty() || step->given != 0;
    }
    piece = next_piece(memory);
  } while (!piece.empty());
  return reader.finish();
}

void Dialogue::refuse(std::string_view why) {
  consul::SnapshotResponse response;
  response.error = why.empty() ? "failed" : why; // none means success
  answer(response);
}

void Dialogue::answer(const consul::SnapshotResponse& response) {
  std::vector<std::byte> bytes;
  consul::encode(response, bytes);
  answered_ = true;
  client_.write(bytes);
}

/// Whoever is closed on while it sends may never read what it was told.
void Dialogue::leave() {
  client_.finish();
  received_.resize(kPieceBytes);
  const auto limit = steady_clock::now() + kLeaveLimit;
  while (steady_clock::now() < limit && client_.read(received_) != 0) {
  }
}

std::string quote_character(std::int64_t number) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  constexpr std::string_view kNamed = "\a\b\t\n\v\f\r";
  constexpr std::string_view kNames = "abtnvfr";
  constexpr std::int64_t kLast = 0x10ffff;
  if (number < 0 || number > kLast) number = 0xfffd; // as for no character
  const auto code = static_cast<std::uint32_t>(number);
  std::string out = "'";
  const auto digits = [&](unsigned count) {
    while (count-- > 0)
      out += kDigits[code >> (4 * count) & 15U];
  };
  const auto named = code < 0x80 ? kNamed.find(static_cast<char>(code)) : kNamed.npos;
  if (named != kNamed.npos) {
    out += '\\';
    out += kNames[named];
  } else if (code < 0x20 || code == 0x7f) {
    out += "\\x";
    digits(2);
  } else if (code < 0x7f) {
    if (code == '\'' || code == '\\') out += '\\';
    out += static_cast<char>(code);
  } else {
    out += code > 0xffff ? "\\U" : "\\u";
    digits(code > 0xffff ? 8 : 4);
  }
  return out += "'";
}

} // namespace switchyard::catalog
