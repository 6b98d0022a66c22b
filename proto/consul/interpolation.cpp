#include <proto/consul/interpolation.hpp>
#include <proto/consul/truncated.hpp>

#include <array>
#include <charconv>
#include <cmath>
#include <variant>

namespace switchyard::consul {

/// A node of the tree. What there is of it depends on `kind`.
struct Interpolation::Expression {
  enum class Kind { Text, Integer, Real, Name, Call, Arithmetic, Joined };

  explicit Expression(Kind what) : kind{what} {}

  Kind kind;
  std::string text; ///< of a Text; a Name's or a Call's name
  std::int64_t integer = 0;
  double real = 0;
  std::size_t line = 1;          ///< where it begins in the text
  std::size_t column = 1;        ///< in characters; HIL counts from 1, behind the first line from 2
  std::vector<Expression> parts; ///< of what is Joined; a Call's arguments; operands
  std::string operators;         ///< between the operands, all from left to right
};

namespace {

using Expression = Interpolation::Expression;
using Kind = Expression::Kind;
template <class Value>
using Result = boost::system::result<Value, NoInterpolation>;

constexpr int kDepthMax = 50; // of expressions in each other; HIL has no limit

bool letter(char character) {
  return (character >= 'a' && character <= 'z') || (character >= 'A' && character <= 'Z') ||
         (static_cast<std::uint8_t>(character) & 0x80) != 0;
}

bool digit(char character) {
  return character >= '0' && character <= '9';
}

bool in_name(char character) {
  return letter(character) || digit(character) ||
         std::string_view{"_-.*"}.find(character) != std::string_view::npos;
}

bool is_operator(char character) {
  return std::string_view{"+-*/%"}.find(character) != std::string_view::npos;
}

/// Recursive descent. Nothing stands for a syntax error: HIL says no more of it.
class Parser {
public:
  explicit Parser(std::string_view text) : text_{text} {}

  /// Text up to the end, or within quotes up to the closing one, and what is in between.
  std::optional<Expression> joined(bool quoted) {
    const Deeper deeper{*this};
    if (deeper.too_deep()) return std::nullopt;
    Expression whole{Kind::Joined};
    for (;;) {
      if (at_end()) {
        if (quoted) return std::nullopt;
        return whole;
      }
      if (starts("${")) {
        take(2);
        auto inside = expression();
        if (!inside || !token("}")) return std::nullopt;
        whole.parts.push_back(std::move(*inside));
      } else if (quoted && front() == '"') {
        take(1);
        return whole;
      } else if (text_.substr(at_) == "$") {
        take(1); // HIL loses a dollar that is alone at the end
      } else {
        whole.parts.push_back(literal(quoted));
      }
    }
  }

private:
  /// Counts levels while it lives.
  class Deeper {
  public:
    explicit Deeper(Parser& parser) : parser_{parser} { ++parser_.depth_; }

    ~Deeper() { --parser_.depth_; }

    Deeper(const Deeper&) = delete;
    Deeper& operator=(const Deeper&) = delete;

    [[nodiscard]] bool too_deep() const { return parser_.depth_ > kDepthMax; }

  private:
    Parser& parser_;
  };

  [[nodiscard]] bool at_end() const { return at_ == text_.size(); }

  [[nodiscard]] char front() const { return text_[at_]; }

  [[nodiscard]] bool starts(std::string_view what) const {
    return text_.substr(at_).starts_with(what);
  }

  void take(std::size_t count) {
    for (; count > 0; --count, ++at_) {
      if (front() == '\n') {
        ++line_;
        column_ = 2;
      } else if ((static_cast<std::uint8_t>(front()) & 0xc0) != 0x80) {
        ++column_;
      }
    }
  }

  /// A node that begins here.
  [[nodiscard]] Expression here(Kind kind) const {
    Expression expression{kind};
    expression.line = line_;
    expression.column = column_;
    return expression;
  }

  void blanks() {
    while (!at_end() && std::string_view{" \t\r\n"}.find(front()) != std::string_view::npos)
      take(1);
  }

  /// Takes those characters, if they are next behind blanks.
  bool token(std::string_view what) {
    blanks();
    if (!starts(what)) return false;
    take(what.size());
    return true;
  }

  Expression literal(bool quoted) {
    Expression text{Kind::Text};
    while (!at_end() && !starts("${")) {
      if (quoted && front() == '"') break;
      if (starts("$$")) {
        take(1);
      } else if (quoted && (starts("\\\\") || starts("\\\""))) {
        take(1);
      } else if (quoted && starts("\\n")) {
        take(2);
        text.text += '\n';
        continue;
      }
      text.text += front();
      take(1);
    }
    return text;
  }

  /// Operands with operators between them; none binds more than another.
  std::optional<Expression> expression() {
    const Deeper deeper{*this};
    if (deeper.too_deep()) return std::nullopt;
    blanks();
    auto all = here(Kind::Arithmetic);
    auto first = operand();
    if (!first) return std::nullopt;
    all.parts.push_back(std::move(*first));
    for (blanks(); !at_end() && is_operator(front()); blanks()) {
      all.operators += front();
      take(1);
      auto next = operand();
      if (!next) return std::nullopt;
      all.parts.push_back(std::move(*next));
    }
    if (all.operators.empty()) return std::move(all.parts.front());
    return all;
  }

  std::optional<Expression> operand() {
    const Deeper deeper{*this};
    blanks();
    if (at_end() || deeper.too_deep()) return std::nullopt;
    if (token("(")) {
      auto inside = expression();
      if (!token(")")) return std::nullopt;
      return inside;
    }
    if (token("\"")) return joined(true);
    if (token("-")) {
      auto positive = operand();
      if (!positive) return std::nullopt;
      Expression negative{Kind::Arithmetic};
      negative.parts.push_back(Expression{Kind::Integer});
      negative.parts.push_back(std::move(*positive)); // a list in braces would copy it
      negative.operators = "-";
      return negative;
    }
    return digit(front()) ? number() : name();
  }

  std::optional<Expression> number() {
    const auto rest = text_.substr(at_);
    auto size = rest.find_first_not_of("0123456789.");
    if (size == rest.npos) size = rest.size();
    Expression number{Kind::Integer};
    const auto digits = rest.substr(0, size);
    take(size);
    const auto ends = [&](auto& value) {
      const auto [end, error] = std::from_chars(digits.begin(), digits.end(), value);
      return error == std::errc{} && end == digits.end();
    };
    if (ends(number.integer)) return number;
    number.kind = Kind::Real;
    if (digits.find('.') != digits.npos && ends(number.real)) return number;
    return std::nullopt;
  }

  std::optional<Expression> name() {
    auto name = here(Kind::Name);
    for (; !at_end() && in_name(front()); take(1))
      name.text += front();
    if (name.text.empty() || is_operator(name.text.front())) return std::nullopt;
    if (!token("(")) return name;
    name.kind = Kind::Call;
    if (token(")")) return name;
    do {
      auto argument = expression();
      if (!argument) return std::nullopt;
      name.parts.push_back(std::move(*argument));
    } while (token(","));
    if (!token(")")) return std::nullopt;
    return name;
  }

  std::string_view text_;
  std::size_t at_ = 0;
  std::size_t line_ = 1;
  std::size_t column_ = 1;
  int depth_ = 0;
};

using Value = std::variant<std::string, std::int64_t, double>;

/// strconv.FormatFloat(value, 'g', -1, 64) of Go.
std::string text_of(double value) {
  if (std::isnan(value)) return "NaN";
  if (std::isinf(value)) return value < 0 ? "-Inf" : "+Inf";
  std::array<char, 64> text;
  const auto scientific =
      std::to_chars(text.data(), text.data() + text.size(), value, std::chars_format::scientific);
  std::string shortest{text.data(), scientific.ptr};
  const auto exponent = std::stoi(shortest.substr(shortest.find('e') + 1));
  if (exponent < -4 || exponent >= 6) return shortest;
  const auto fixed =
      std::to_chars(text.data(), text.data() + text.size(), value, std::chars_format::fixed);
  return {text.data(), fixed.ptr};
}

std::string text_of(const Value& value) {
  if (const auto* text = std::get_if<std::string>(&value)) return *text;
  if (const auto* real = std::get_if<double>(&value)) return text_of(*real);
  return std::to_string(std::get<std::int64_t>(value));
}

/// A text is never a number here: a Consul panics when one is (README.md).
NoInterpolation no_number(const std::string& text) {
  return {"__builtin_StringToInt: strconv.ParseInt: parsing \"" + text + "\": invalid syntax"};
}

Result<std::int64_t> integer_of(const Value& value) {
  if (const auto* text = std::get_if<std::string>(&value)) return no_number(*text);
  if (const auto* real = std::get_if<double>(&value)) return truncated(*real);
  return std::get<std::int64_t>(value);
}

std::string position_of(const Expression& expression) {
  return std::to_string(expression.line) + ':' + std::to_string(expression.column);
}

/// What HIL finds wrong before it evaluates anything, innermost first.
std::optional<NoInterpolation> check(const Expression& expression, const Scope& scope) {
  for (const auto& part : expression.parts) {
    if (auto wrong = check(part, scope)) return wrong;
  }
  if (expression.kind == Kind::Name && !scope.variables.contains(expression.text)) {
    return NoInterpolation{
        position_of(expression) + ": unknown variable accessed: " + expression.text};
  }
  if (expression.kind != Kind::Call) return std::nullopt;
  if (expression.text != "match") {
    return NoInterpolation{
        position_of(expression) + ": unknown function called: " + expression.text};
  }
  if (expression.parts.size() != 1) {
    return NoInterpolation{
        position_of(expression) + ": match: expected 1 arguments, got " +
        std::to_string(expression.parts.size())};
  }
  return std::nullopt;
}

Result<Value> value_of(const Expression& expression, const Scope& scope);

Result<Value> calculate(char operation, std::int64_t left, std::int64_t right) {
  const auto wrapped = [](auto number) { return Value{static_cast<std::int64_t>(number)}; };
  const auto l = static_cast<std::uint64_t>(left);
  const auto r = static_cast<std::uint64_t>(right);
  switch (operation) {
  case '+': return wrapped(l + r);
  case '-': return wrapped(l - r);
  case '*': return wrapped(l * r);
  default: break;
  }
  if (right == 0) return NoInterpolation{"division by zero"}; // where a Consul panics
  if (right == -1) return operation == '/' ? wrapped(0 - l) : wrapped(0);
  return operation == '/' ? wrapped(left / right) : wrapped(left % right);
}

/// Of anything but a remainder.
double calculate(char operation, double left, double right) {
  switch (operation) {
  case '+': return left + right;
  case '-': return left - right;
  case '*': return left * right;
  default: return left / right;
  }
}

/// The first operand decides: a float calculates in floats, all else in integers.
Result<Value> arithmetic(const Expression& expression, const Scope& scope) {
  auto left = value_of(expression.parts[0], scope);
  for (std::size_t i = 1; left && i < expression.parts.size(); ++i) {
    const auto right = value_of(expression.parts[i], scope);
    if (!right) return right;
    const auto operation = expression.operators[i - 1];
    if (std::holds_alternative<std::string>(*left)) return no_number(std::get<std::string>(*left));
    if (std::holds_alternative<std::string>(*right)) {
      return no_number(std::get<std::string>(*right));
    }
    if (const auto* real = std::get_if<double>(&*left)) {
      if (operation == '%') {
        return NoInterpolation{
            "At column " + std::to_string(expression.column) + ", line " +
            std::to_string(expression.line) + ": modulo cannot be used with floats"};
      }
      const auto* number = std::get_if<double>(&*right);
      left = Value{calculate(
          operation,
          *real,
          number != nullptr ? *number : static_cast<double>(std::get<std::int64_t>(*right)))};
    } else {
      left = calculate(operation, *integer_of(*left), *integer_of(*right));
    }
  }
  return left;
}

Result<Value> value_of(const Expression& expression, const Scope& scope) {
  switch (expression.kind) {
  case Kind::Text: return Value{expression.text};
  case Kind::Integer: return Value{expression.integer};
  case Kind::Real: return Value{expression.real};
  case Kind::Name: return Value{scope.variables.find(expression.text)->second};
  case Kind::Arithmetic: return arithmetic(expression, scope);
  case Kind::Call: {
    const auto argument = value_of(expression.parts[0], scope);
    if (!argument) return argument;
    const auto number = integer_of(*argument);
    if (!number) return number.error();
    const auto among = *number >= 0 && static_cast<std::uint64_t>(*number) < scope.matches.size();
    return Value{among ? scope.matches[static_cast<std::size_t>(*number)] : std::string{}};
  }
  case Kind::Joined: break;
  }
  std::string text;
  for (const auto& part : expression.parts) {
    const auto value = value_of(part, scope);
    if (!value) return value;
    text += text_of(*value);
    if (text.size() > Interpolation::kTextMax) return NoInterpolation{"the text is too long"};
  }
  return Value{std::move(text)};
}

} // namespace

boost::system::result<Interpolation, NoInterpolation> Interpolation::parse(std::string_view text) {
  auto whole = Parser{text}.joined(false);
  if (!whole) return NoInterpolation{"parse error: syntax error"};
  return Interpolation{std::make_shared<const Expression>(std::move(*whole))};
}

boost::system::result<std::string, NoInterpolation>
Interpolation::evaluate(const Scope& scope) const {
  if (auto wrong = check(*whole_, scope)) return *wrong;
  const auto value = value_of(*whole_, scope);
  if (!value) return value.error();
  // In C++20 a text would be a NoInterpolation as well.
  return {boost::system::in_place_value, text_of(*value)};
}

} // namespace switchyard::consul
