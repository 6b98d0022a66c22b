#pragma once

#include <proto/consul/groups.hpp>
#include <proto/consul/structure.hpp>
#include <proto/consul/value.hpp>

namespace switchyard::consul {

/// Whether one service may connect to another.
struct Intention : RaftIndex {
  std::string id;
  std::string description;
  std::string source_ns;
  std::string source_name; ///< "*" is every one, as it is below
  std::string destination_ns;
  std::string destination_name;
  std::string source_type;
  std::string action; ///< "allow" or "deny"
  std::string default_addr;
  std::int64_t default_port = 0;
  Map<std::string> meta;
  std::int64_t precedence = 0; ///< the highest that matches counts
  Time created_at;
  Time updated_at;
  Bytes hash;

  static Structure structure();
  friend bool operator==(const Intention&, const Intention&) = default;
};

/// Intention.Apply, and the command that follows from it.
struct IntentionRequest : WriteRequest {
  std::string datacenter;
  std::string op; ///< "create", "update" or "delete", for which the id is enough
  Intention intention;

  static Structure structure();
  friend bool operator==(const IntentionRequest&, const IntentionRequest&) = default;
};

struct IntentionMatchEntry {
  std::string ns;
  std::string name;

  static Structure structure();
  friend bool operator==(const IntentionMatchEntry&, const IntentionMatchEntry&) = default;
};

struct IntentionQueryMatch {
  std::string type; ///< "source" or "destination": the side that the entries name
  List<IntentionMatchEntry> entries;

  static Structure structure();
  friend bool operator==(const IntentionQueryMatch&, const IntentionQueryMatch&) = default;
};

struct IntentionQueryCheck {
  std::string source_ns;
  std::string source_name;
  std::string destination_ns;
  std::string destination_name;
  std::string source_type;

  static Structure structure();
  friend bool operator==(const IntentionQueryCheck&, const IntentionQueryCheck&) = default;
};

/// Intention.Get, Match and Check: each looks at its own field.
struct IntentionQueryRequest : QueryOptions {
  std::string datacenter;
  std::string intention_id;
  std::optional<IntentionQueryMatch> match;
  std::optional<IntentionQueryCheck> check;

  static Structure structure();
  friend bool operator==(const IntentionQueryRequest&, const IntentionQueryRequest&) = default;
};

struct IndexedIntentions : QueryMeta {
  List<Intention> intentions;

  static Structure structure();
  friend bool operator==(const IndexedIntentions&, const IndexedIntentions&) = default;
};

struct IndexedIntentionMatches : QueryMeta {
  List<List<Intention>> matches; ///< one list an entry

  static Structure structure();
  friend bool operator==(const IndexedIntentionMatches&, const IndexedIntentionMatches&) = default;
};

struct IntentionQueryCheckResponse {
  bool allowed = false;

  static Structure structure();
  friend bool
  operator==(const IntentionQueryCheckResponse&, const IntentionQueryCheckResponse&) = default;
};

} // namespace switchyard::consul
