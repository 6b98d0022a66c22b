#include <plugins/catalog/state/bounded.hpp>
#include <plugins/catalog/state/checks.hpp>
#include <plugins/catalog/state/imported.hpp>
#include <plugins/catalog/state/intentions.hpp>
#include <plugins/catalog/state/kvs.hpp>
#include <plugins/catalog/state/nodes.hpp>
#include <plugins/catalog/state/record.hpp>
#include <plugins/catalog/state/refusal.hpp>
#include <plugins/catalog/state/registration.hpp>
#include <plugins/catalog/state/services.hpp>
#include <plugins/catalog/state/txn.hpp>
#include <plugins/catalog/state/uuid.hpp>
#include <proto/bexpr/literal.hpp>

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace switchyard::catalog::txn {
namespace {

using bexpr::quote;

/// ModifyIndex 0 stands for one that is not there.
template <class Entry>
bool is_at(const std::optional<Entry>& entry, std::uint64_t index) {
  return (entry ? entry->modify_index : 0) == index;
}

[[noreturn]] void refuse_verb(std::string_view table, const std::string& verb) {
  throw Refusal{std::string{"unknown "}.append(table) + " verb " + quote(verb)};
}

/// As in 'service "web" on node "n1"'.
std::string at_node(std::string_view what, const std::string& id, const std::string& node) {
  return std::string{what} + " " + quote(id) + " on node " + quote(node);
}

[[noreturn]] void refuse_stale(std::string_view deed, const std::string& what) {
  throw Refusal{std::string{"failed to "}.append(deed) + " " + what + ", index is stale"};
}

/// Bytes that it takes in memory, about.
std::size_t size_of(const consul::TxnResult& result) {
  if (result.kv)
    return sizeof result + result.kv->key.size() +
           (result.kv->value ? result.kv->value->size() : 0);
  std::vector<std::byte> bytes;
  consul::encode(result, bytes);
  msgpack::Reader reader{bytes, kStateLimits}; // it counts what lists take
  consul::TxnResult again;
  consul::read_structure(reader, consul::TxnResult::structure(), &again);
  return sizeof result + bytes.size() + reader.kept();
}

/// The operations of one transaction, each table's by its own function.
class Operations {
public:
  /// `transaction` is null when they may only read.
  Operations(
      const Reader& reader,
      Transaction* transaction,
      std::uint64_t index,
      const sessions::Delayed& delayed)
      : reader_{reader}, transaction_{transaction}, index_{index}, delayed_{delayed} {}

  /// Nothing when all are done, but their results are too large.
  std::optional<consul::TxnResponse> run(const std::vector<consul::TxnOp>& operations) {
    std::vector<consul::TxnError> errors;
    for (std::size_t at = 0; at < operations.size(); ++at) {
      try {
        run(operations[at]);
      } catch (const Refusal& refusal) {
        errors.push_back({static_cast<std::int64_t>(at), refusal.what()});
      }
    }
    consul::TxnResponse response;
    if (!errors.empty()) {
      response.errors = std::move(errors);
    } else if (size_ > kResultsMax) {
      return std::nullopt;
    } else {
      response.results = std::move(results_);
    }
    return response;
  }

private:
  void run(const consul::TxnOp& operation) {
    if (operation.kv) return run(*operation.kv);
    if (operation.node) return run_at(operation.node->node.peer_name, *operation.node);
    if (operation.service) return run_at(operation.service->service.peer_name, *operation.service);
    if (operation.check) return run_at(operation.check->check.peer_name, *operation.check);
    if (operation.session) return run(*operation.session);
    if (operation.intention) return run(*operation.intention);
    throw Refusal{"no operation specified"};
  }

  /// On what was imported from `peer`, if it names one.
  template <class Operation>
  void run_at(const std::string& peer, const Operation& operation) {
    if (peer.empty()) return run(operation);
    const auto run_on = [&](const Reader& reader, Transaction* transaction) {
      Operations imported{reader, transaction, index_, delayed_};
      imported.run(operation);
      for (auto& result : imported.results_)
        add(std::move(result));
      size_ = std::max(size_, imported.size_);
    };
    if (transaction_ == nullptr) return run_on(ImportedReader{reader_, peer}, nullptr);
    at_peer(*transaction_, peer, [&](Transaction& own) { run_on(own, &own); });
  }

  /// As the leader of a secondary datacenter replicates them.
  void run(const consul::IntentionRequest& operation) {
    if (operation.op == "create" || operation.op == "update") {
      intentions::set(changed(), index_, operation.intention);
    } else if (operation.op == "delete") {
      intentions::erase(changed(), index_, operation.intention.id);
    } else {
      refuse_verb("Intention", operation.op);
    }
  }

  Transaction& changed() {
    if (transaction_ == nullptr) throw Refusal{"cannot write in read-only transaction"};
    return *transaction_;
  }

  void run(const consul::TxnKVOp& operation) {
    const std::string_view verb = operation.verb;
    auto entry = operation.dir_ent;
    const auto key = quote(entry.key);
    if (verb == "get") {
      auto found = kvs::get(reader_, entry.key);
      if (!found) throw Refusal{"key " + key + " doesn't exist"};
      return add(*std::move(found));
    }
    if (verb == "get-tree") {
      reader_.scan(kvs::key_of(entry.key), [&](std::string_view, std::string_view record) {
        add(read_record<consul::DirEntry>(record));
        return size_ <= kResultsMax;
      });
      return;
    }
    if (verb == "check-session") return add_without_value(with_session(entry));
    if (verb == "check-index") return add_without_value(with_index(entry));
    if (verb == "check-not-exists") {
      if (kvs::get(reader_, entry.key)) throw Refusal{"key " + key + " exists"};
      return;
    }
    if (verb == "delete") return kvs::erase(changed(), index_, entry.key);
    if (verb == "delete-tree") return kvs::erase_tree(changed(), index_, entry.key);
    if (verb == "delete-cas") {
      if (kvs::check_and_erase(changed(), index_, entry.key, entry.modify_index)) return;
      refuse_stale("delete", "key " + key);
    }
    if (verb == "set") {
      kvs::set(changed(), index_, entry, false);
    } else if (verb == "cas") {
      if (!kvs::check_and_set(changed(), index_, entry)) refuse_stale("set", "key " + key);
    } else if (verb == "lock") {
      if (!kvs::lock(changed(), index_, entry)) {
        throw Refusal{"failed to lock key " + key + ", lock is already held"};
      }
    } else if (verb == "unlock") {
      if (!kvs::unlock(changed(), index_, entry)) {
        throw Refusal{
            "failed to unlock key " + key + ", lock isn't held, or is held by another session"};
      }
    } else {
      refuse_verb("KV", operation.verb);
    }
    add_without_value(std::move(entry));
  }

  consul::DirEntry with_session(const consul::DirEntry& wanted) {
    const auto key = quote(wanted.key);
    auto found = kvs::get(reader_, wanted.key);
    if (!found) throw Refusal{"failed to check session, key " + key + " doesn't exist"};
    if (found->session == wanted.session) return *std::move(found);
    throw Refusal{
        "failed session check for key " + key + ", current session " + quote(found->session) +
        " != " + quote(wanted.session)};
  }

  consul::DirEntry with_index(const consul::DirEntry& wanted) {
    const auto key = quote(wanted.key);
    auto found = kvs::get(reader_, wanted.key);
    if (!found) throw Refusal{"failed to check index, key " + key + " doesn't exist"};
    if (found->modify_index == wanted.modify_index) return *std::move(found);
    throw Refusal{
        "failed index check for key " + key + ", current modify index " +
        std::to_string(found->modify_index) + " != " + std::to_string(wanted.modify_index)};
  }

  void run(const consul::TxnNodeOp& operation) {
    const std::string_view verb = operation.verb;
    const auto& node = operation.node;
    const auto what = "node " + quote(node.node);
    if (verb == "get") {
      auto found = node_of(node);
      if (!found) throw Refusal{what + " doesn't exist"};
      return add(*std::move(found));
    }
    if (verb == "delete") return deregister_node(changed(), index_, node.node, delayed_);
    if (verb == "delete-cas") {
      const auto found = nodes::get(reader_, node.node);
      if (!found || !is_at(found, node.modify_index)) refuse_stale("delete", what);
      return deregister_node(changed(), index_, node.node, delayed_);
    }
    if (verb == "cas") {
      if (!is_at(nodes::get(reader_, node.node), node.modify_index)) refuse_stale("set", what);
    } else if (verb != "set") {
      refuse_verb("Node", operation.verb);
    }
    register_node(changed(), index_, node, delayed_);
    if (auto found = node_of(node)) add(*std::move(found));
  }

  [[nodiscard]] std::optional<consul::Node> node_of(const consul::Node& wanted) const {
    if (wanted.id.empty()) return nodes::get(reader_, wanted.node);
    if (const auto wrong = no_node_id(wanted.id)) {
      throw Refusal{"node lookup by ID failed, wrong UUID: " + *wrong + " for '" + wanted.id + "'"};
    }
    return nodes::get_by_id(reader_, wanted.id);
  }

  void run(const consul::TxnServiceOp& operation) {
    const std::string_view verb = operation.verb;
    const auto& [_, node, service] = operation;
    const auto what = at_node("service", service.id, node);
    auto found = services::get(reader_, node, service.id);
    if (verb == "get") {
      if (!found) throw Refusal{what + " doesn't exist"};
      return add(*std::move(found));
    }
    if (verb == "delete") return deregister_service(changed(), index_, node, service.id, delayed_);
    if (verb == "delete-cas") {
      if (!found || !is_at(found, service.modify_index)) refuse_stale("delete", what);
      return deregister_service(changed(), index_, node, service.id, delayed_);
    }
    if (verb == "cas") {
      if (!is_at(found, service.modify_index)) refuse_stale("set", what);
    } else if (verb != "set") {
      refuse_verb("Service", operation.verb);
    }
    services::upsert(changed(), index_, node, service);
    if (auto now = services::get(reader_, node, service.id)) add(*std::move(now));
  }

  void run(const consul::TxnCheckOp& operation) {
    const std::string_view verb = operation.verb;
    const auto& check = operation.check;
    const auto what = at_node("check", check.check_id, check.node);
    auto found = checks::get(reader_, check.node, check.check_id);
    if (verb == "get") {
      if (!found) throw Refusal{what + " doesn't exist"};
      return add(*std::move(found));
    }
    if (verb == "delete") {
      return checks::erase(changed(), index_, check.node, check.check_id, delayed_);
    }
    if (verb == "delete-cas") {
      if (!found || !is_at(found, check.modify_index)) refuse_stale("delete", what);
      return checks::erase(changed(), index_, check.node, check.check_id, delayed_);
    }
    if (verb == "cas") {
      if (!is_at(found, check.modify_index)) refuse_stale("set", what);
    } else if (verb != "set") {
      refuse_verb("Check", operation.verb);
    }
    checks::upsert(changed(), index_, check, delayed_);
    if (auto now = checks::get(reader_, check.node, check.check_id)) add(*std::move(now));
  }

  void run(const consul::TxnSessionOp& operation) {
    try {
      if (operation.verb != "delete") refuse_verb("Session", operation.verb);
      sessions::erase(changed(), index_, operation.session.id);
    } catch (const Refusal& refusal) {
      throw Refusal{std::string{"failed to delete session: "} + refusal.what()};
    }
  }

  void add(consul::TxnResult result) {
    if (size_ > kResultsMax) return;
    size_ += size_of(result);
    if (size_ > kResultsMax) {
      results_ = {};
    } else {
      results_.push_back(std::move(result));
    }
  }

  template <class Entry>
  void add(std::optional<Entry> consul::TxnResult::*member, Entry entry) {
    consul::TxnResult result;
    result.*member = std::move(entry);
    add(std::move(result));
  }

  void add(consul::DirEntry entry) { add(&consul::TxnResult::kv, std::move(entry)); }

  /// What is not asked for by a get is told of without its value.
  void add_without_value(consul::DirEntry entry) {
    entry.value.reset();
    add(std::move(entry));
  }

  void add(consul::Node node) { add(&consul::TxnResult::node, std::move(node)); }

  void add(consul::NodeService service) { add(&consul::TxnResult::service, std::move(service)); }

  void add(consul::HealthCheck check) { add(&consul::TxnResult::check, std::move(check)); }

  const Reader& reader_;
  Transaction* const transaction_;
  const std::uint64_t index_;
  const sessions::Delayed& delayed_;
  std::vector<consul::TxnResult> results_;
  std::size_t size_ = 0; ///< of all results; once above kResultsMax none are kept
};

} // namespace

std::optional<consul::TxnResponse> apply(
    Changes& transaction,
    std::uint64_t index,
    const std::vector<consul::TxnOp>& operations,
    const sessions::Delayed& delayed) {
  std::vector<std::pair<std::string, std::chrono::nanoseconds>> delays;
  const sessions::Delayed later = [&](const std::string& key, std::chrono::nanoseconds delay) {
    delays.emplace_back(key, delay);
  };
  transaction.mark();
  Bounded bounded{transaction};
  auto response = Operations{transaction, &bounded, index, later}.run(operations);
  if (response && response->errors) {
    transaction.undo();
    return response;
  }
  transaction.keep();
  for (const auto& [key, delay] : delays)
    delayed(key, delay);
  return response;
}

consul::TxnResponse read(const Reader& reader, const std::vector<consul::TxnOp>& operations) {
  const sessions::Delayed never = [](const std::string&, std::chrono::nanoseconds) {};
  auto response = Operations{reader, nullptr, 0, never}.run(operations);
  if (!response) throw Refusal{"the results are too large: ask for fewer keys at once"};
  return *std::move(response);
}

} // namespace switchyard::catalog::txn
