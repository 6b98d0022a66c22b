#include <plugins/catalog/state/checks.hpp>
#include <plugins/catalog/state/coordinates.hpp>
#include <plugins/catalog/state/fold.hpp>
#include <plugins/catalog/state/indexes.hpp>
#include <plugins/catalog/state/nodes.hpp>
#include <plugins/catalog/state/refusal.hpp>
#include <plugins/catalog/state/registration.hpp>
#include <plugins/catalog/state/services.hpp>
#include <proto/bexpr/literal.hpp>

#include <optional>
#include <string>

namespace switchyard::catalog {
namespace {

/// Does a step of which a refusal is told with `what` in front.
template <class Step>
void within(std::string_view what, Step step) {
  try {
    step();
  } catch (const Refusal& refusal) {
    throw Refusal{std::string{what}.append(refusal.what())};
  }
}

/// Apart from its indexes.
bool same(const consul::Node& left, const consul::Node& right) {
  auto other = right;
  static_cast<consul::RaftIndex&>(other) = left;
  return left == other;
}

/// Throws Refusal when another node that lives has the name of `node`.
void refuse_clash(const Reader& reader, const consul::Node& node, bool take_over_without_id) {
  const auto other = nodes::get(reader, node.node);
  if (!other || other->id == node.id || (other->id.empty() && take_over_without_id)) return;
  const auto health = checks::get(reader, other->node, checks::kSerfHealth);
  if (!health || health->status == checks::kCritical) return;
  throw Refusal{
      "Node name " + node.node + " is reserved by node " + other->id + " with name " + other->node +
      " (" + other->address + ")"};
}

} // namespace

void register_all(
    Transaction& transaction,
    std::uint64_t index,
    const consul::RegisterRequest& request,
    const sessions::Delayed& delayed) {
  const auto node = node_of(request);
  const auto before = nodes::get(transaction, node.node);
  if (!before || (!request.skip_node_update && !same(*before, node))) {
    within("failed inserting node: ", [&] { register_node(transaction, index, node, delayed); });
  }
  if (request.service) {
    within("failed inserting service: ", [&] {
      services::upsert(transaction, index, request.node, *request.service);
    });
  }
  bool node_touched = false;
  const auto put_check = [&](const consul::HealthCheck& check) {
    if (check.node != request.node) {
      throw Refusal{
          "check node " + bexpr::quote(check.node) + " does not match node " +
          bexpr::quote(request.node)};
    }
    try {
      checks::upsert(transaction, index, check, delayed, &node_touched);
    } catch (const Refusal& refusal) {
      throw Refusal{
          std::string{"failed inserting check: "} + refusal.what() + " on node " +
          bexpr::quote(check.node)};
    }
  };
  if (request.check) put_check(*request.check);
  if (!request.checks) return;
  for (const auto& check : *request.checks)
    put_check(check);
}

void register_node(
    Transaction& transaction,
    std::uint64_t index,
    consul::Node node,
    const sessions::Delayed& delayed) {
  std::optional<consul::Node> before;
  if (!node.id.empty()) {
    const auto renaming = "Error while renaming Node ID: " + bexpr::quote(node.id);
    before = nodes::get_by_id(transaction, node.id);
    if (!before) {
      within(renaming + ": ", [&] { refuse_clash(transaction, node, true); });
    } else if (before->node != node.node) {
      within(
          renaming + " (" + node.address + "): ", [&] { refuse_clash(transaction, node, false); });
      deregister_node(transaction, index, before->node, delayed);
    }
  }
  if (!before) before = nodes::get(transaction, node.node);
  if (before && same(*before, node)) return;
  node.create_index = before ? before->create_index : index;
  node.modify_index = index;
  nodes::store(transaction, node);
  set_index(transaction, kNodesIndex, index);
  services::touch_node(transaction, index, node.node);
}

void deregister_service(
    Transaction& transaction,
    std::uint64_t index,
    std::string_view node,
    std::string_view id,
    const sessions::Delayed& delayed) {
  const auto service = services::get(transaction, node, id);
  if (!service) return;
  for (const auto& check : checks::list_of_service(transaction, node, id))
    checks::erase(transaction, index, node, check.check_id, delayed);
  set_index(transaction, kChecksIndex, index);
  services::remove(transaction, index, node, *service);
}

void deregister_node(
    Transaction& transaction,
    std::uint64_t index,
    std::string_view node,
    const sessions::Delayed& delayed) {
  const auto found = nodes::get(transaction, node);
  if (!found) return;
  for (const auto& service : services::list_of_node(transaction, node))
    deregister_service(transaction, index, node, service.id, delayed);
  for (const auto& check : checks::list_of_node(transaction, node))
    checks::erase(transaction, index, node, check.check_id, delayed);
  coordinates::erase_of_node(transaction, index, node);
  nodes::remove(transaction, *found);
  set_index(transaction, kNodesIndex, index);
  sessions::destroy_of_node(transaction, index, node, delayed);
}

} // namespace switchyard::catalog
