#pragma once

#include <proto/consul/interpolation.hpp>
#include <proto/consul/prepared_query.hpp>

namespace re2 {
class RE2;
}

namespace switchyard::consul {

/// Why a query is no template, in Consul's words; what the server says behind
/// "failed compiling template: " and "failed to render template: " (README.md).
struct NoTemplate {
  std::string sentence;
};

/// True for a query that is to be compiled: one that says a type of template.
[[nodiscard]] bool is_template(const PreparedQuery& query) noexcept;

/// True for a template with more than 64 KiB of texts, or whose regular expression could take
/// seconds to be read, or over its name, where compile() tries it. To be asked before it is in a
/// log: what is there, every version has to take.
[[nodiscard]] bool is_costly(const PreparedQuery& query);

/// A prepared query that stands for all names that begin with its own. Immutable; any thread.
/// Source: Consul 1.8.7, agent/consul/prepared_query.
class QueryTemplate {
public:
  /// Fails for a type other than "name_prefix_match", what cannot be interpolated, a bad regular
  /// expression, and what cannot be rendered for the template's own name.
  [[nodiscard]] static boost::system::result<QueryTemplate, NoTemplate>
  compile(const PreparedQuery& query);

  /// The query for a name, which begins with the template's. `segment` is the asking agent's.
  [[nodiscard]] boost::system::result<PreparedQuery, NoTemplate>
  render(std::string_view name, std::string_view segment) const;

  /// True when render() of that name could take seconds.
  [[nodiscard]] bool is_costly_for(std::string_view name) const;

private:
  explicit QueryTemplate(const PreparedQuery& query) : query_{query} {}

  PreparedQuery query_;
  std::map<std::string, Interpolation, std::less<>> texts_; ///< by where they stand in the Service
  std::shared_ptr<const re2::RE2> regexp_;                  ///< null without one
};

} // namespace switchyard::consul
