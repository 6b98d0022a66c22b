#include <plugins/catalog/endpoints/command.hpp>
#include <plugins/catalog/endpoints/endpoints.hpp>
#include <plugins/catalog/endpoints/registration.hpp>
#include <plugins/catalog/endpoints/replies.hpp>
#include <plugins/catalog/state/txn.hpp>
#include <proto/bexpr/literal.hpp>
#include <proto/consul/txn.hpp>

namespace switchyard::catalog {
namespace {

using Operations = consul::List<consul::TxnOp>;

constexpr std::string_view kGet = "get";

/// Checks one operation and fills in what may be left out. Throws Refusal.
void prepare_one(consul::TxnOp& operation, const LockDelays& delays) {
  if (operation.kv) {
    const auto& [verb, entry] = *operation.kv;
    if (entry.key.empty() && verb != "delete-tree") throw Refusal{"Must provide key"};
    if (verb == "lock" && delays.has(entry.key, LockDelays::Clock::now())) {
      throw Refusal{"failed to lock key " + bexpr::quote(entry.key) + " due to lock delay"};
    }
  } else if (operation.node) {
    if (operation.node->verb != kGet) prepare(operation.node->node);
  } else if (operation.service) {
    if (operation.service->verb != kGet) prepare(operation.service->service);
  } else if (operation.check) {
    if (operation.check->verb != kGet) prepare(operation.check->check);
  }
}

/// What is wrong with any of them; nil if nothing is.
consul::List<consul::TxnError> prepare_all(Operations& operations, const LockDelays& delays) {
  std::vector<consul::TxnError> errors;
  std::int64_t at = 0;
  for (auto& operation : *operations) {
    try {
      prepare_one(operation, delays);
    } catch (const Refusal& refusal) {
      errors.push_back({at, refusal.what()});
    }
    ++at;
  }
  if (errors.empty()) return std::nullopt;
  return errors;
}

void apply(
    Server& server, const CallPointer& call, consul::TxnRequest& request, Router::Here here) {
  if (!request.ops) request.ops.emplace();
  consul::TxnResponse refused;
  refused.errors = prepare_all(request.ops, server.lock_delays());
  if (refused.errors) return reply_structure(*call, refused);
  server.propose(
      call,
      command(CommandType::Txn, request),
      terms_of_write(server, request.datacenter),
      std::move(here),
      [](Call& answered, std::string_view answer) {
        answered.reply(std::as_bytes(std::span{answer}));
      });
}

void read(
    const Reader& state,
    const consul::TxnReadRequest& request,
    Interest&,
    consul::TxnReadResponse& reply) {
  auto operations = request.ops ? request.ops : Operations{std::in_place};
  reply.errors = prepare_all(operations, LockDelays{});
  if (reply.errors) return;
  auto response = txn::read(state, *operations);
  reply.results = std::move(response.results);
  reply.errors = std::move(response.errors);
}

} // namespace

void add_txn(Endpoints& endpoints) {
  endpoints.write<consul::TxnRequest>("Txn.Apply", apply);
  endpoints.read_once<consul::TxnReadRequest, consul::TxnReadResponse>("Txn.Read", read);
}

} // namespace switchyard::catalog
