#include <switchyard/bytes.hpp>
#include <switchyard/failure.hpp>

#include <plugins/raft/driver/machine.hpp>

#include <utility>

namespace switchyard::raft {
namespace {

/// What a state machine says, or that it says nothing.
sy_status said(sy_status status, const sy_error& error, std::string& text) {
  if (status == SY_OK) return status;
  text = static_cast<const char*>(error.text);
  if (text.empty()) text = "the state machine says status " + std::to_string(status);
  return status;
}

constexpr const char* kGone = "the state machine is leaving";
constexpr const char* kGivenUp = "the state machine was told to give up";

} // namespace

std::shared_ptr<const Machine> Machine::held(std::shared_ptr<const Machine> machine) {
  if (!machine || machine->journal_.enter(machine->registration_) != SY_OK) return nullptr;
  const auto* same = machine.get();
  return {same, [kept = std::move(machine)](const Machine*) {
            kept->journal_.leave(kept->registration_);
          }};
}

std::optional<std::uint64_t> Machine::applied() const {
  const Visit visit{journal_, registration_};
  return visit ? std::optional{entry_.applied(entry_.context)} : std::nullopt;
}

sy_status Machine::apply(
    const std::vector<sy_raft_entry>& entries,
    const std::atomic<bool>& cancelled,
    std::vector<std::string>& results,
    std::string& error) const {
  const Visit visit{journal_, registration_};
  if (!visit) return error = kGone, SY_REVOKED;
  results.assign(entries.size(), {});

  struct Batch {
    std::vector<std::string>& results;
    const std::atomic<bool>& cancelled;
    const std::atomic<bool>& unbound;
    bool may_give_up = false;
  } batch{results, cancelled, unbound_};

  const sy_raft_results taker{
      sizeof taker,
      0,
      &batch,
      [](const sy_raft_results* self, std::size_t position, sy_bytes result) {
        auto& into = static_cast<Batch*>(self->provider_data)->results;
        if (position >= into.size()) return;
        const auto bytes = view(result);
        into[position].assign(reinterpret_cast<const char*>(bytes.data()), bytes.size());
      },
      [](const sy_raft_results* self) -> sy_status {
        auto& of = *static_cast<Batch*>(self->provider_data);
        if (of.cancelled || of.unbound) of.may_give_up = true;
        return of.may_give_up ? SY_CANCELLED : SY_OK;
      }};
  auto why = make_error();
  const auto status =
      said(entry_.apply(entry_.context, entries.data(), entries.size(), &taker, &why), why, error);
  // Or it would be taken to have left, or to have changed nothing.
  const auto misleads = status == SY_REVOKED || (status == SY_CANCELLED && !batch.may_give_up);
  return misleads ? SY_INTERNAL : status;
}

std::unique_ptr<Machine::View> Machine::capture(std::string& error) const {
  Visit visit{journal_, registration_};
  if (!visit) return nullptr;
  void* captured = nullptr;
  auto why = make_error();
  if (said(entry_.capture(entry_.context, &captured, &why), why, error) != SY_OK) return nullptr;
  return std::make_unique<View>(*this, captured, std::move(visit));
}

Machine::View::~View() {
  machine_->entry_.release(machine_->entry_.context, view_);
}

sy_status
Machine::View::write(SnapshotWriter& into, const std::atomic<bool>& cancelled, std::string& error) {
  struct Into {
    SnapshotWriter& writer;
    const std::atomic<bool>& cancelled;
    const std::atomic<bool>& unbound;
    bool told_to_give_up = false;
    boost::system::error_code failed{};
  } target{into, cancelled, machine_->unbound_};

  const sy_raft_sink sink{
      sizeof sink, 0, &target, [](const sy_raft_sink* self, sy_bytes bytes) -> sy_status {
        auto& to = *static_cast<Into*>(self->provider_data);
        if (to.cancelled || to.unbound) to.told_to_give_up = true;
        if (to.told_to_give_up) return SY_CANCELLED;
        if (const auto done = to.writer.write(view(bytes)); !done) to.failed = done.error();
        return to.failed ? SY_INTERNAL : SY_OK;
      }};
  auto why = make_error();
  const auto& entry = machine_->entry_;
  const auto status = said(entry.write(entry.context, view_, &sink, &why), why, error);
  if (machine_->unbound_) return error = kGone, SY_REVOKED;
  if (target.told_to_give_up) return error = kGivenUp, SY_CANCELLED;
  if (!target.failed) return status == SY_CANCELLED ? SY_INTERNAL : status;
  error = target.failed.message();
  return SY_INTERNAL;
}

sy_status Machine::restore(
    const std::shared_ptr<const SnapshotFile>& file,
    const std::function<bool()>& cancelled,
    std::string& error) const {
  const Visit visit{journal_, registration_};
  if (!visit) return error = kGone, SY_REVOKED;

  struct From {
    SnapshotReader reader;
    const std::function<bool()>& cancelled;
    const std::atomic<bool>& unbound;
    bool told_to_give_up = false;
    boost::system::error_code failed{};
  } origin{SnapshotReader{file}, cancelled, unbound_};

  const sy_raft_source source{
      sizeof source, 0, &origin, [](const sy_raft_source* self, sy_bytes* bytes) -> sy_status {
        auto& from = *static_cast<From*>(self->provider_data);
        if (from.cancelled() || from.unbound) from.told_to_give_up = true;
        if (from.told_to_give_up) return SY_CANCELLED;
        const auto next = from.reader.next();
        if (!next) {
          from.failed = next.error();
          return SY_INTERNAL;
        }
        *bytes = to_c(*next);
        return SY_OK;
      }};
  auto why = make_error();
  const auto status =
      said(entry_.restore(entry_.context, file->meta().index, &source, &why), why, error);
  if (!origin.failed && !unbound_ && !origin.told_to_give_up)
    return status == SY_CANCELLED ? SY_INTERNAL : status;
  if (status == SY_OK) restored(false);
  if (!origin.failed && unbound_) return error = kGone, SY_REVOKED;
  if (!origin.failed) return error = kGivenUp, SY_CANCELLED;
  error = file->name() + ": " + origin.failed.message();
  return SY_INTERNAL;
}

void Machine::restored(bool keep) const {
  const Visit visit{journal_, registration_};
  if (visit) entry_.restored(entry_.context, keep ? 1 : 0);
}

void Machine::tell(const LeaderChanged& change) const {
  if (entry_.leadership == nullptr) return;
  const Visit visit{journal_, registration_};
  if (!visit) return;
  const sy_raft_leadership leadership{
      sizeof leadership,
      static_cast<sy_raft_role>(change.role),
      change.term,
      to_c(change.id),
      to_c(change.address)};
  entry_.leadership(entry_.context, &leadership);
}

void Machine::placed(bool is) const {
  if (entry_.placed == nullptr) return;
  const Visit visit{journal_, registration_};
  if (visit) entry_.placed(entry_.context, is ? 1 : 0);
}

} // namespace switchyard::raft
