#include <plugins/catalog/state/fold.hpp>
#include <plugins/catalog/state/nodes.hpp>
#include <plugins/catalog/state/record.hpp>

#include <algorithm>

namespace switchyard::catalog::nodes {
namespace {

constexpr std::size_t kIdMin = 2; ///< of what is taken for the beginning of an id
constexpr std::size_t kIdMax = 36;

std::string digits(std::string_view id) {
  auto digits = fold(id);
  std::erase(digits, '-');
  return digits;
}

std::string id_key(std::string_view id) {
  return Key{Table::NodesOfId, digits(id)}.bytes();
}

void forget_id(Transaction& transaction, const std::optional<consul::Node>& node) {
  if (node && !node->id.empty()) transaction.erase(id_key(node->id));
}

} // namespace

std::string key_of(std::string_view node) {
  return Key{Table::Nodes, fold(node)}.bytes();
}

std::optional<consul::Node> get(const Reader& reader, std::string_view node) {
  return find<consul::Node>(reader, key_of(node));
}

bool exists(const Reader& reader, std::string_view node) {
  std::string record;
  return reader.get(key_of(node), record);
}

std::optional<consul::Node> get_by_id(const Reader& reader, std::string_view id) {
  std::string name;
  if (!reader.get(id_key(id), name)) return std::nullopt;
  return get(reader, name);
}

std::optional<std::string> prefix_of_id(std::string_view id) {
  if (id.size() < kIdMin || id.size() > kIdMax) return std::nullopt;
  const auto part = digits(id.substr(0, id.size() / 2 * 2));
  const bool hexadecimal = part.find_first_not_of("0123456789abcdef") == std::string::npos;
  if (part.size() % 2 != 0 || !hexadecimal) return std::nullopt;
  return Key{Table::NodesOfId, part}.bytes();
}

std::optional<consul::Node> look_up(const Reader& reader, std::string_view name_or_id) {
  if (auto node = get(reader, name_or_id)) return node;
  const auto prefix = prefix_of_id(name_or_id);
  if (!prefix) return std::nullopt;
  std::vector<std::string> names;
  reader.scan(*prefix, [&](std::string_view, std::string_view name) {
    names.emplace_back(name);
    return names.size() < 2;
  });
  return names.size() == 1 ? get(reader, names.front()) : std::nullopt;
}

std::vector<consul::Node> list(const Reader& reader) {
  return read_all<consul::Node>(reader, Key{Table::Nodes});
}

void store(Transaction& transaction, const consul::Node& node) {
  forget_id(transaction, get(transaction, node.node));
  put(transaction, key_of(node.node), node);
  if (!node.id.empty()) transaction.put(id_key(node.id), node.node);
}

void remove(Transaction& transaction, const consul::Node& node) {
  forget_id(transaction, node);
  transaction.erase(key_of(node.node));
}

} // namespace switchyard::catalog::nodes
