#include <plugins/catalog/query/watches.hpp>

#include <unordered_set>
#include <utility>

namespace switchyard::catalog {

Watches::Watch Watches::add(Interest interest, std::uint64_t index, Changed changed) {
  const std::lock_guard lock{mutex_};
  if (index < index_) return {};
  const auto id = ++last_id_;
  for (const auto& key : interest.keys)
    keys_[key].insert(id);
  for (const auto& prefix : interest.prefixes)
    if (prefixes_[prefix].insert(id).second) ++lengths_[prefix.size()];
  entries_.emplace(id, Entry{std::move(interest), std::move(changed)});
  return {*this, id};
}

void Watches::changed(std::uint64_t index, std::span<const std::string> touched) {
  std::vector<Changed> told;
  {
    const std::lock_guard lock{mutex_};
    index_ = index;
    if (entries_.empty()) return;
    Ids ids;
    std::unordered_set<const Ids*> collected; // thousands may watch what a command touches as often
    const auto collect = [&](const auto& map, const std::string& key) {
      const auto found = map.find(key);
      if (found != map.end() && collected.insert(&found->second).second)
        ids.insert(found->second.begin(), found->second.end());
    };
    for (const auto& key : touched) {
      collect(keys_, key);
      for (const auto& [length, _] : lengths_) {
        if (length > key.size()) break;
        collect(prefixes_, key.substr(0, length));
      }
    }
    told = take(ids);
  }
  for (const auto& tell : told)
    tell();
}

void Watches::replaced(std::uint64_t index) {
  std::vector<Changed> told;
  {
    const std::lock_guard lock{mutex_};
    index_ = replaced_at_ = index;
    ++replacements_;
    Ids all;
    for (const auto& [id, _] : entries_)
      all.insert(id);
    told = take(all);
  }
  for (const auto& tell : told)
    tell();
}

std::uint64_t Watches::replacements() const {
  const std::lock_guard lock{mutex_};
  return replacements_;
}

std::uint64_t Watches::replaced_at() const {
  const std::lock_guard lock{mutex_};
  return replaced_at_;
}

std::size_t Watches::count() const {
  const std::lock_guard lock{mutex_};
  return entries_.size();
}

void Watches::remove(std::uint64_t id) {
  const std::lock_guard lock{mutex_};
  const auto found = entries_.find(id);
  if (found == entries_.end()) return;
  const auto entry = std::move(found->second);
  entries_.erase(found);
  forget(id, entry.interest);
}

std::vector<Watches::Changed> Watches::take(const Ids& ids) {
  std::vector<Changed> told;
  for (const auto id : ids) {
    auto entry = entries_.extract(id);
    forget(id, entry.mapped().interest);
    told.push_back(std::move(entry.mapped().changed));
  }
  return told;
}

void Watches::forget(std::uint64_t id, const Interest& interest) {
  const auto drop = [id](auto& map, const std::string& key) {
    const auto found = map.find(key);
    if (found == map.end() || found->second.erase(id) == 0) return false;
    if (found->second.empty()) map.erase(found);
    return true;
  };
  for (const auto& key : interest.keys)
    drop(keys_, key);
  for (const auto& prefix : interest.prefixes) {
    if (!drop(prefixes_, prefix)) continue;
    const auto length = lengths_.find(prefix.size());
    if (--length->second == 0) lengths_.erase(length);
  }
}

} // namespace switchyard::catalog
