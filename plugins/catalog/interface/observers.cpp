#include <plugins/catalog/interface/observers.hpp>
#include <plugins/catalog/interface/tables.hpp>

#include <limits>

namespace switchyard::catalog {
namespace {

Interest interest_in(std::string_view tables) {
  Interest interest;
  while (!tables.empty()) {
    const auto name = tables.substr(0, tables.find(' '));
    tables.remove_prefix(std::min(tables.size(), name.size() + 1));
    const auto table = table_named(name);
    if (!table) {
      throw Failure{SY_NOT_FOUND, "this catalog has no table '" + std::string{name} + "'"};
    }
    interest.prefixes.push_back(Key{*table}.bytes());
  }
  return interest;
}

} // namespace

struct Observers::Observer {
  const std::string key;
  const sy_catalog_observer entry;
  const Interest interest;
  sy_registration* const registration;

  std::atomic<std::uint32_t> wakes = 0; ///< that it has not been told of yet
  std::atomic<bool> lost = true; ///< the lead, untold; under the catalog before, for all it knows
  Watches::Watch watch{};        ///< of whoever tells it

  std::mutex mutex{};
  bool unbound = false;
};

void Observers::bind(
    std::string_view key, const sy_catalog_observer& entry, sy_registration* registration) {
  auto observer = made(key, entry, registration);
  {
    const std::lock_guard lock{mutex_};
    if (!bound_.emplace(key, observer).second) {
      throw Failure{SY_EXISTS, "another observer is called '" + std::string{key} + "'"};
    }
  }
  wake(observer);
}

void Observers::unbind(sy_registration* registration) {
  const std::lock_guard lock{mutex_};
  remove(registration);
}

void Observers::exchange(std::span<sy_registration* const> gone, std::span<const sy_binding> come) {
  std::vector<Shared> added;
  {
    const std::lock_guard lock{mutex_};
    auto bound = bound_;
    for (auto* const registration : gone)
      std::erase_if(
          bound, [&](const auto& each) { return each.second->registration == registration; });
    for (const auto& binding : come) {
      const auto& entry = *static_cast<const sy_catalog_observer*>(binding.entry);
      added.push_back(made(view(binding.key), entry, binding.registration));
      if (bound.emplace(view(binding.key), added.back()).second) continue;
      throw Failure{
          SY_EXISTS, "another observer is called '" + std::string{view(binding.key)} + "'"};
    }
    for (auto* const registration : gone)
      remove(registration);
    bound_ = std::move(bound);
  }
  for (const auto& observer : added)
    wake(observer);
}

void Observers::lead(bool leads) {
  leads_ = leads;
  const std::lock_guard lock{mutex_};
  for (const auto& [_, observer] : bound_) {
    if (!leads) observer->lost = true;
    wake(observer);
  }
}

void Observers::wake_all() {
  const std::lock_guard lock{mutex_};
  for (const auto& [_, observer] : bound_)
    wake(observer);
}

std::optional<std::string> Observers::hanging(std::chrono::nanoseconds limit) {
  const std::lock_guard lock{mutex_};
  if (!told_ || Workers::Clock::now() - told_since_ < limit) return std::nullopt;
  return told_->key;
}

Observers::Shared Observers::made(
    std::string_view key, const sy_catalog_observer& entry, sy_registration* registration) {
  if (entry.changed == nullptr) throw Failure{SY_INVALID, "an observer without its function"};
  // clang 14 makes no aggregate in std::make_shared.
  return Shared{
      new Observer{std::string{key}, entry, interest_in(view(entry.tables)), registration}};
}

/// Nothing that has not begun yet is told through it.
void Observers::remove(sy_registration* registration) {
  std::erase_if(bound_, [&](const auto& each) {
    auto& [_, observer] = each;
    if (observer->registration != registration) return false;
    const std::lock_guard lock{observer->mutex};
    observer->unbound = true;
    return true;
  });
}

void Observers::wake(const Shared& observer) {
  if (observer->wakes++ == 0) workers_.post([this, observer] { tell(observer); });
}

/// One thread at a time: whoever wakes it meanwhile leaves that to the end of this.
void Observers::tell(const Shared& observer) {
  const auto told = observer->wakes.load();
  const auto enter = [&] {
    const std::lock_guard lock{observer->mutex};
    return !observer->unbound && journal_.enter(observer->registration) == SY_OK;
  };
  observer->watch =
      watches_.add(observer->interest, Watches::kFromNowOn, [this, weak = std::weak_ptr{observer}] {
        if (const auto still = weak.lock()) wake(still);
      });
  if (const auto index = index_(); index && enter()) {
    const auto& entry = observer->entry;
    const bool lost = observer->lost.exchange(false);
    const bool leads = leads_;
    note_told(observer);
    if (lost && leads) entry.changed(entry.context, *index, 0);
    entry.changed(entry.context, *index, leads ? 1 : 0);
    note_told(nullptr);
    journal_.leave(observer->registration);
  }
  if (observer->wakes.fetch_sub(told) != told) {
    workers_.post([this, observer] { tell(observer); });
  }
}

void Observers::note_told(Shared observer) {
  const std::lock_guard lock{mutex_};
  told_.swap(observer);
  told_since_ = Workers::Clock::now();
}

} // namespace switchyard::catalog
