#include <plugins/catalog/state/fold.hpp>
#include <plugins/catalog/state/indexes.hpp>
#include <plugins/catalog/state/prepared_queries.hpp>
#include <plugins/catalog/state/record.hpp>
#include <plugins/catalog/state/refusal.hpp>
#include <plugins/catalog/state/sessions.hpp>
#include <plugins/catalog/state/uuid.hpp>
#include <proto/bexpr/literal.hpp>
#include <proto/consul/query_template.hpp>

namespace switchyard::catalog::prepared_queries {
namespace {

std::string name_key(std::string_view name) {
  return Key{Table::QueriesOfName, fold(name)}.bytes();
}

std::string template_key(std::string_view name) {
  return Key{Table::Templates, fold(name)}.bytes();
}

std::string session_key(std::string_view session, std::string_view id) {
  return Key{Table::SessionQueries, {fold(session)}, fold(id)}.bytes();
}

/// What another key leads to.
std::optional<consul::PreparedQuery> behind(const Reader& reader, std::string_view key) {
  std::string id;
  if (!reader.get(key, id)) return std::nullopt;
  return find<consul::PreparedQuery>(reader, key_of(id));
}

void remove(Transaction& transaction, const consul::PreparedQuery& query) {
  transaction.erase(key_of(query.id));
  if (!query.name.empty()) transaction.erase(name_key(query.name));
  if (consul::is_template(query)) transaction.erase(template_key(query.name));
  if (!query.session.empty()) transaction.erase(session_key(query.session, query.id));
}

/// The name may be that of `query` alone, and no id: whoever asks may give either.
void refuse_name(const Reader& reader, const consul::PreparedQuery& query) {
  const auto others = [&](std::string_view key) {
    const auto other = behind(reader, key);
    return other && fold(other->id) != fold(query.id);
  };
  if (!query.name.empty() && others(name_key(query.name))) {
    throw Refusal{"name '" + query.name + "' aliases an existing query name"};
  }
  if (query.name.empty() && consul::is_template(query) && others(template_key(""))) {
    throw Refusal{"a query template with an empty name already exists"};
  }
  if (!no_uuid(query.name) && get(reader, query.name)) {
    throw Refusal{"name '" + query.name + "' aliases an existing query ID"};
  }
}

void refuse_session(const Reader& reader, const std::string& session) {
  if (session.empty()) return;
  if (const auto wrong = no_uuid(session)) throw Refusal{"invalid session: index error: " + *wrong};
  if (!sessions::get(reader, session)) throw Refusal{"invalid session " + bexpr::quote(session)};
}

consul::QueryTemplate compiled(const consul::PreparedQuery& query) {
  auto compiled = consul::QueryTemplate::compile(query);
  if (!compiled) throw Refusal{"failed compiling template: " + compiled.error().sentence};
  return *std::move(compiled);
}

/// The template with the longest name that `name` begins with.
std::optional<consul::PreparedQuery> template_for(const Reader& reader, std::string_view name) {
  const auto wanted = template_key(name);
  std::string longest;
  reader.scan(Key{Table::Templates}, [&](std::string_view key, std::string_view) {
    if (std::string_view{wanted}.starts_with(key)) longest = key;
    return key < wanted; // what begins it sorts before it
  });
  if (longest.empty()) return std::nullopt;
  return behind(reader, longest);
}

consul::PreparedQuery
rendered(consul::PreparedQuery query, std::string_view name, std::string_view segment) {
  if (!consul::is_template(query)) return query;
  const auto pattern = compiled(query);
  if (pattern.is_costly_for(name)) throw Refusal{"the name is too long for so large a Regexp"};
  auto rendered = pattern.render(name, segment);
  if (!rendered) throw Refusal{rendered.error().sentence};
  return *std::move(rendered);
}

} // namespace

std::string key_of(std::string_view id) {
  return Key{Table::Queries, fold(id)}.bytes();
}

std::optional<consul::PreparedQuery> get(const Reader& reader, std::string_view id) {
  if (const auto wrong = no_uuid(id)) {
    throw Refusal{"failed prepared query lookup: index error: " + *wrong};
  }
  return find<consul::PreparedQuery>(reader, key_of(id));
}

std::vector<consul::PreparedQuery> list(const Reader& reader) {
  return read_all<consul::PreparedQuery>(reader, Key{Table::Queries});
}

std::optional<consul::PreparedQuery>
resolve(const Reader& reader, std::string_view id_or_name, std::string_view segment) {
  if (id_or_name.empty()) throw Refusal{"Missing Query ID"};
  if (!no_uuid(id_or_name)) {
    auto query = get(reader, id_or_name);
    if (query && consul::is_template(*query)) {
      throw Refusal{"prepared query templates can only be resolved up by name, not by ID"};
    }
    if (query) return query;
  }
  auto query = behind(reader, name_key(id_or_name));
  if (!query) query = template_for(reader, id_or_name);
  if (!query) return std::nullopt;
  return rendered(*std::move(query), id_or_name, segment);
}

void set(Transaction& transaction, std::uint64_t index, consul::PreparedQuery& query) {
  if (query.id.empty()) throw Refusal{"Missing Query ID"};
  const auto before = get(transaction, query.id);
  query.create_index = before ? before->create_index : index;
  query.modify_index = index;
  refuse_name(transaction, query);
  refuse_session(transaction, query.session);
  if (consul::is_template(query)) static_cast<void>(compiled(query));
  if (before) remove(transaction, *before);
  restore(transaction, query);
  set_index(transaction, kPreparedQueriesIndex, index);
}

void erase(Transaction& transaction, std::uint64_t index, std::string_view id) {
  const auto query = get(transaction, id);
  if (!query) return;
  remove(transaction, *query);
  set_index(transaction, kPreparedQueriesIndex, index);
}

void erase_of_session(Transaction& transaction, std::uint64_t index, std::string_view session) {
  for (const auto& id : keys_below(transaction, session_key(session, "")))
    erase(transaction, index, id);
}

void restore(Transaction& transaction, const consul::PreparedQuery& query) {
  put(transaction, key_of(query.id), query);
  if (!query.name.empty()) transaction.put(name_key(query.name), query.id);
  if (consul::is_template(query)) transaction.put(template_key(query.name), query.id);
  if (!query.session.empty()) transaction.put(session_key(query.session, query.id), "");
}

} // namespace switchyard::catalog::prepared_queries
