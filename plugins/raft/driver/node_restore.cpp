// A state of the application's on its way into the log's place: it is received as a leader's
// snapshot is, from a file.
#include <plugins/raft/driver/node.hpp>

#include <cerrno>
#include <unistd.h>

namespace switchyard::raft {
namespace {

constexpr std::size_t kPieceBytes = 1U << 20;

} // namespace

void Node::start_restore(CallId id, const Call::Restore& restore, Time time, Effects& effects) {
  if (draining_) return calls_.finish(id, SY_AGAIN, 0, "this server is leaving", effects.finished);
  if (!machine_error_.empty())
    return calls_.finish(
        id, SY_AGAIN, 0, "nothing is applied any more: " + machine_error_, effects.finished);
  if (!machine_ || !machine_placed_) {
    return calls_.finish(
        id, SY_AGAIN, 0, "no state machine is registered that could take it", effects.finished);
  }
  if (restore.above >= std::uint64_t{1} << 62) { // the log counts on, and no peer reads 2^63
    const auto why = "its index " + std::to_string(restore.above) + " is too large for a log";
    return calls_.finish(id, SY_INVALID, 0, why, effects.finished);
  }
  const auto file = restore.file; // the call may end inside
  const auto request = ++last_request_;
  const auto meta = core_->restore(id, request, restore.above, time);
  if (!meta) return;
  auto receipt = std::make_shared<Receipt>();
  receipt->meta = *meta;
  receipt->call = id;
  receipts_[request] = receipt;
  files_.post([this, request, receipt, file] {
    begin_file(*receipt);
    copy_state(request, receipt, file, 0);
  });
}

void Node::begin_file(Receipt& receipt) {
  auto writer = SnapshotWriter::create(*disk_, receipt.meta, SnapshotOrigin::Received);
  if (writer) {
    receipt.writer.emplace(std::move(*writer));
  } else {
    receipt.failed = writer.error();
  }
}

/// A piece at a time, so that others have their turn.
void Node::copy_state(
    RequestId request,
    const std::shared_ptr<Receipt>& receipt,
    const std::shared_ptr<const int>& file,
    std::uint64_t offset) {
  if (receipt->failed || receipt->cancelled) return end_snapshot(request, true);
  std::vector<std::byte> piece(kPieceBytes);
  const auto read = ::pread(*file, piece.data(), piece.size(), static_cast<off_t>(offset));
  if (read < 0) {
    receipt->failed = {errno, boost::system::generic_category()};
  } else if (read > 0) {
    piece.resize(static_cast<std::size_t>(read));
    if (const auto written = receipt->writer->write(piece); !written) {
      receipt->failed = written.error();
    }
  }
  if (read <= 0) return end_snapshot(request, true);
  files_.post([this, request, receipt, file, next = offset + piece.size()] {
    copy_state(request, receipt, file, next);
  });
}

void Node::refuse_state(
    const Receipt& receipt, sy_status status, const std::string& error, Effects& effects) {
  if (receipt.call) calls_.finish(*receipt.call, status, 0, error, effects.finished);
}

} // namespace switchyard::raft
