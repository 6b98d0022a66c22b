#include <host/log/clean.hpp>
#include <host/serve/plugin_log.hpp>

#include <spdlog/spdlog.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace switchyard::host {

namespace {

// Of one plugin: so many lines of one level and phrase, and so many of these counted apart.
constexpr std::uint32_t kLinesPerSecond = 10;
constexpr std::size_t kPhrasesMax = 15;
constexpr std::size_t kPhraseSizeMax = 80;

spdlog::level::level_enum level_of(sy_log_level level) {
  switch (level) {
  case SY_LOG_TRACE: return spdlog::level::trace;
  case SY_LOG_DEBUG: return spdlog::level::debug;
  case SY_LOG_INFO: return spdlog::level::info;
  case SY_LOG_WARN: return spdlog::level::warn;
  default: return spdlog::level::err;
  }
}

/// What a line has in common with others of its place in the code: its words before the first
/// key=value.
std::string_view phrase_of(std::string_view line) {
  if (const auto equals = line.find('='); equals != line.npos) {
    const auto key = line.rfind(' ', equals);
    line = line.substr(0, key == line.npos ? 0 : key);
  }
  return line.substr(0, kPhraseSizeMax);
}

/// What all plugins write through.
class Sampled {
public:
  Sampled(Log& log, std::function<Sampler::Clock::time_point()> now)
      : log_{log}, now_{std::move(now)} {}

  ~Sampled() {
    for (auto& [plugin, samplers] : samplers_)
      tell(plugin, samplers.suppressed(Sampler::Clock::time_point::max()));
  }

  Sampled(const Sampled&) = delete;
  Sampled& operator=(const Sampled&) = delete;

  void write(Author author, std::string_view plugin, sy_log_level level, std::string_view line) {
    const auto severity = level_of(level);
    const auto name = spdlog::level::to_string_view(severity);
    const auto phrase = phrase_of(line);
    std::string kind{name.data(), name.size()};
    kind.append(": ").append(phrase);

    std::unique_lock lock{mutex_};
    if (level == SY_LOG_ERROR) errors_.insert_or_assign(std::string{plugin}, clean(line));
    auto& samplers = samplers_of(plugin);
    const auto now = now_();
    const auto suppressed = samplers.suppressed(now);
    auto& own = level == SY_LOG_ERROR ? samplers.own_errors : samplers.own;
    const auto admitted = (author == Author::Host ? samplers.host : own).admit(kind, now);
    lock.unlock();
    tell(plugin, suppressed);
    if (admitted) logger(plugin)->log(severity, "{}", line);
  }

  std::string last_error(std::string_view plugin) const {
    const std::lock_guard lock{mutex_};
    const auto known = errors_.find(plugin);
    return known == errors_.end() ? std::string{} : known->second;
  }

private:
  /// Of one plugin: none is silenced by another, the host by none, and no error by its chatter.
  struct Samplers {
    Sampler host{kLinesPerSecond, kPhrasesMax};
    Sampler own{kLinesPerSecond, kPhrasesMax};
    Sampler own_errors{kLinesPerSecond, kPhrasesMax};

    std::vector<Sampler::Suppressed> suppressed(Sampler::Clock::time_point now) {
      std::vector<Sampler::Suppressed> all;
      for (auto* each : {&own_errors, &own, &host})
        std::ranges::move(each->suppressed(now), std::back_inserter(all));
      return all;
    }
  };

  Samplers& samplers_of(std::string_view plugin) {
    const auto known = samplers_.find(plugin);
    if (known != samplers_.end()) return known->second;
    return samplers_.try_emplace(std::string{plugin}).first->second;
  }

  std::shared_ptr<spdlog::logger> logger(std::string_view plugin) {
    return log_.component("plugin." + std::string{plugin});
  }

  void tell(std::string_view plugin, const std::vector<Sampler::Suppressed>& suppressed) {
    for (const auto& [kind, lines] : suppressed)
      logger(plugin)->warn("{} more suppressed line=\"{}\"", lines, kind);
  }

  Log& log_;
  const std::function<Sampler::Clock::time_point()> now_;
  mutable std::mutex mutex_;
  std::map<std::string, Samplers, std::less<>> samplers_;
  std::map<std::string, std::string, std::less<>> errors_;
};

} // namespace

PluginLog make_plugin_log(Log& log, std::function<Sampler::Clock::time_point()> now) {
  const auto sampled = std::make_shared<Sampled>(log, std::move(now));
  const auto write = [&sampled](Author author) {
    return [sampled, author](std::string_view plugin, sy_log_level level, std::string_view line) {
      sampled->write(author, plugin, level, line);
    };
  };
  return {
      write(Author::Host),
      [component = log.component("plugin")](sy_log_level level) {
        return component->should_log(level_of(level));
      },
      [sampled](std::string_view plugin) { return sampled->last_error(plugin); },
      write(Author::Plugin)};
}

} // namespace switchyard::host
