#pragma once

#include <boost/system/result.hpp>

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace switchyard::consul {

/// Why a text cannot be interpolated, in the words of HIL.
struct NoInterpolation {
  std::string sentence;
};

/// What expressions may name.
struct Scope {
  std::map<std::string, std::string, std::less<>> variables;
  std::vector<std::string> matches; ///< what match(N) gives; "" beyond them
};

/// A text in which "${…}" stands for the value of an expression, as HashiCorp's HIL of July 2016
/// has it, which Consul 1.8.7 uses. Source: what a real Consul made of some 150 texts
/// (tests/vectors/prepared-query-template); README.md has the language. Immutable; any thread.
class Interpolation {
public:
  static constexpr std::size_t kTextMax = 1U << 20; ///< bytes of what comes of one

  /// Fails with "parse error: syntax error".
  [[nodiscard]] static boost::system::result<Interpolation, NoInterpolation>
  parse(std::string_view text);

  /// Fails for names that are not in `scope`, and for values that cannot be what is wanted of them;
  /// beyond kTextMax too.
  [[nodiscard]] boost::system::result<std::string, NoInterpolation>
  evaluate(const Scope& scope) const;

  struct Expression;

private:
  explicit Interpolation(std::shared_ptr<const Expression> whole) : whole_{std::move(whole)} {}

  std::shared_ptr<const Expression> whole_;
};

} // namespace switchyard::consul
