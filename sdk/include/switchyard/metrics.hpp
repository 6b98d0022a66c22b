#pragma once

#include <switchyard/host.hpp>

#include <string>
#include <string_view>

namespace switchyard {

namespace detail {

inline Failure no_metric(std::string_view name, sy_status status) {
  const char* const why =
      status == SY_BUSY     ? "metrics are made in init(), not later"
      : status == SY_EXISTS ? "this plugin or another one has that name already"
      : status == SY_LIMIT
          ? "a plugin has 1000 at most"
          : "a name is [a-zA-Z_][a-zA-Z0-9_]* of up to 100 bytes, and ends in _total "
            "if and only if it is a counter's; a help has up to 500 bytes";
  return Failure{status, "no metric " + std::string{name} + ": " + why};
}

} // namespace detail

/// A number that only rises. Made in init(); its name ends in `_total`. Any thread.
class Counter {
public:
  /// Throws Failure when the host does not take it.
  Counter(const Host& host, std::string_view name, std::string_view help)
      : metrics_{&host.require<sy_metrics>()} {
    const auto status = metrics_->counter(host.get(), to_c(name), to_c(help), &metric_);
    if (status != SY_OK) throw detail::no_metric(name, status);
  }

  void add(double amount = 1) const noexcept { metrics_->add(metric_, amount); }

private:
  const sy_metrics* metrics_;
  sy_metric* metric_ = nullptr;
};

/// A number that rises and falls. Made in init(). Any thread.
class Gauge {
public:
  /// Throws Failure when the host does not take it.
  Gauge(const Host& host, std::string_view name, std::string_view help)
      : metrics_{&host.require<sy_metrics>()} {
    const auto status = metrics_->gauge(host.get(), to_c(name), to_c(help), &metric_);
    if (status != SY_OK) throw detail::no_metric(name, status);
  }

  /// `amount` may be negative.
  void add(double amount) const noexcept { metrics_->add(metric_, amount); }

private:
  const sy_metrics* metrics_;
  sy_metric* metric_ = nullptr;
};

} // namespace switchyard
