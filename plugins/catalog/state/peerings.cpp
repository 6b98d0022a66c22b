#include <plugins/catalog/state/fold.hpp>
#include <plugins/catalog/state/imported.hpp>
#include <plugins/catalog/state/indexes.hpp>
#include <plugins/catalog/state/message.hpp>
#include <plugins/catalog/state/peering_secrets.hpp>
#include <plugins/catalog/state/peerings.hpp>
#include <plugins/catalog/state/refusal.hpp>
#include <plugins/catalog/state/uuid.hpp>
#include <proto/bexpr/literal.hpp>

namespace switchyard::catalog::peerings {
namespace {

/// Protobuf's zero time is none.
bool has_deletion_time(const Peering& peering) {
  const auto& time = peering.deletedat();
  return time.seconds() != 0 || time.nanos() != 0;
}

bool is_empty(const messages::RemoteInfo& remote) {
  return remote.partition().empty() && remote.datacenter().empty();
}

std::string_view boolean(bool value) {
  return value ? "true" : "false";
}

void refuse_incomplete(const Peering& peering) {
  if (peering.id().empty()) throw Refusal{"Missing Peering ID"};
  if (peering.name().empty()) throw Refusal{"Missing Peering Name"};
  const bool deleting = peering.state() == messages::DELETING;
  if (deleting && !has_deletion_time(peering)) {
    throw Refusal{"Missing deletion time for peering in deleting state"};
  }
  if (!deleting && has_deletion_time(peering)) {
    throw Refusal{
        "Unexpected state for peering with deletion time: " +
        messages::PeeringState_Name(peering.state())};
  }
}

void refuse_change(const Peering& before, const Peering& peering) {
  if (dials(peering) != dials(before)) {
    std::string text{"Cannot switch peering dialing mode from "};
    throw Refusal{
        text.append(boolean(dials(before))).append(" to ").append(boolean(dials(peering)))};
  }
  if (fold(peering.id()) != fold(before.id())) {
    throw Refusal{
        "A peering already exists with the name " + bexpr::quote(peering.name()) +
        " and a different ID " + bexpr::quote(before.id())};
  }
}

void refuse_new(const Reader& reader, const Peering& peering) {
  if (const auto other = get(reader, peering.id())) {
    throw Refusal{
        "A peering already exists with the ID " + bexpr::quote(peering.id()) +
        " and a different name " + bexpr::quote(other->name())};
  }
  if (!is_active(peering)) throw Refusal{"cannot create a new peering marked for deletion"};
}

/// Whether the state that `peering` asks for is there already, or what has gone further.
bool is_gone_already(const Peering& before, const Peering& peering) {
  const bool ends = peering.state() == messages::TERMINATED;
  return before.state() == messages::DELETING ? ends || peering.state() == messages::DELETING
                                              : before.state() == messages::TERMINATED && ends;
}

void keep_what_is_not_said(const Peering& before, Peering& peering) {
  if (peering.state() == messages::UNDEFINED) peering.set_state(before.state());
  if (is_empty(peering.remote()) && before.has_remote())
    *peering.mutable_remote() = before.remote();
}

void store(Transaction& transaction, std::uint64_t index, Peering& peering) {
  peering.set_modifyindex(index);
  peering.clear_streamstatus();
  restore(transaction, peering);
  set_index(transaction, kPeeringsIndex, index);
  if (!is_active(peering)) peering_secrets::erase(transaction, peering.id());
}

} // namespace

std::string key_of(std::string_view id) {
  return Key{Table::Peerings, fold(id)}.bytes();
}

std::optional<Peering> get(const Reader& reader, std::string_view id) {
  if (const auto wrong = no_uuid(id)) {
    throw Refusal{"failed peering lookup: index error: " + *wrong};
  }
  return find_message<Peering>(reader, key_of(id));
}

std::optional<Peering> get_by_name(const Reader& reader, std::string_view name) {
  std::optional<Peering> found;
  reader.scan(Key{Table::Peerings}, [&](std::string_view, std::string_view record) {
    auto peering = read_message<Peering>(message_in(record));
    if (fold(peering.name()) == fold(name)) found = std::move(peering);
    return !found;
  });
  return found;
}

bool any(const Reader& reader) {
  bool found = false;
  reader.scan(Key{Table::Peerings}, [&](std::string_view, std::string_view) {
    found = true;
    return false;
  });
  return found;
}

bool is_active(const Peering& peering) {
  return peering.state() != messages::TERMINATED && !has_deletion_time(peering);
}

bool dials(const Peering& peering) {
  return !peering.peerserveraddresses().empty() || !peering.manualserveraddresses().empty();
}

void write(Transaction& transaction, std::uint64_t index, messages::PeeringWriteRequest request) {
  auto& peering = *request.mutable_peering();
  refuse_incomplete(peering);
  if (const auto before = get_by_name(transaction, peering.name())) {
    refuse_change(*before, peering);
    if (is_gone_already(*before, peering)) return;
    if (before->state() == messages::DELETING) {
      throw Refusal{"cannot write to peering that is marked for deletion"};
    }
    keep_what_is_not_said(*before, peering);
    peering.set_createindex(before->createindex());
  } else {
    refuse_new(transaction, peering);
    if (peering.state() == messages::UNDEFINED) peering.set_state(messages::PENDING);
    peering.set_createindex(index);
  }
  store(transaction, index, peering);
  try {
    peering_secrets::write(transaction, request.secretsrequest());
  } catch (const Refusal& refusal) {
    throw Refusal{std::string{"failed to write peering establishment secret: "} + refusal.what()};
  }
}

void terminate(Transaction& transaction, std::uint64_t index, std::string_view id) {
  auto peering = get(transaction, id);
  if (!peering || !is_active(*peering)) return;
  peering->set_state(messages::TERMINATED);
  store(transaction, index, *peering);
}

void erase(Transaction& transaction, std::uint64_t index, std::string_view name) {
  const auto peering = get_by_name(transaction, name);
  if (!peering) return;
  if (is_active(*peering)) {
    throw Refusal{"cannot delete a peering without first marking for deletion"};
  }
  transaction.erase(key_of(peering->id()));
  forget_service_names(transaction, name);
  set_index(transaction, kPeeringsIndex, index);
}

void restore(Transaction& transaction, const Peering& peering) {
  put_message(transaction, key_of(peering.id()), peering.modifyindex(), peering);
}

} // namespace switchyard::catalog::peerings
