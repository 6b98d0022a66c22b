#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

namespace switchyard::catalog {

/// What an answer was made of: it may be another one once a record of these has been written or
/// deleted.
struct Interest {
  std::vector<std::string> keys;     ///< of records, there or not
  std::vector<std::string> prefixes; ///< of the keys of records

  friend bool operator==(const Interest&, const Interest&) = default;
};

/// Who wants to be told of changes. Any thread.
class Watches {
public:
  /// Told once. On the thread that changes the state: quick.
  using Changed = std::function<void()>;

  /// Ends the watch when it goes: after that `changed` is not called any more, unless it is just
  /// being called.
  class Watch {
  public:
    Watch() noexcept = default;

    Watch(Watches& watches, std::uint64_t id) noexcept : watches_{&watches}, id_{id} {}

    Watch(Watch&& other) noexcept
        : watches_{std::exchange(other.watches_, nullptr)}, id_{other.id_} {}

    Watch& operator=(Watch&& other) noexcept {
      std::swap(watches_, other.watches_);
      std::swap(id_, other.id_);
      return *this;
    }

    ~Watch() {
      if (watches_ != nullptr) watches_->remove(id_);
    }

    explicit operator bool() const noexcept { return watches_ != nullptr; }

  private:
    Watches* watches_ = nullptr;
    std::uint64_t id_ = 0;
  };

  /// An index that no state has reached: the watch begins now.
  static constexpr auto kFromNowOn = std::numeric_limits<std::uint64_t>::max();

  /// Watches from the state at `index` on. No watch when the state has moved on already: look
  /// again.
  [[nodiscard]] Watch add(Interest interest, std::uint64_t index, Changed changed);

  /// The state is now that at `index`, and the records under `touched` may be others.
  void changed(std::uint64_t index, std::span<const std::string> touched);

  /// The state is another one altogether.
  void replaced(std::uint64_t index);

  /// How often that was.
  [[nodiscard]] std::uint64_t replacements() const;

  /// The index of the state that came then.
  [[nodiscard]] std::uint64_t replaced_at() const;

  [[nodiscard]] std::size_t count() const;

private:
  struct Entry {
    Interest interest;
    Changed changed;
  };

  using Ids = std::unordered_set<std::uint64_t>;

  void remove(std::uint64_t id);
  std::vector<Changed> take(const Ids& ids);
  void forget(std::uint64_t id, const Interest& interest);

  mutable std::mutex mutex_;
  std::uint64_t index_ = 0;
  std::uint64_t replacements_ = 0;
  std::uint64_t replaced_at_ = 0;
  std::uint64_t last_id_ = 0;
  std::unordered_map<std::uint64_t, Entry> entries_;
  std::unordered_map<std::string, Ids> keys_;
  std::unordered_map<std::string, Ids> prefixes_;
  std::map<std::size_t, std::size_t> lengths_; ///< of the prefixes, and how many have each
};

/// Waits for changes of what one reader has looked at. One thread at a time.
class Lookout {
public:
  /// `interest` is what was looked at, in the state at `index`. True when `changed` will be told of
  /// the next change of it; false when the state has moved on meanwhile: look again.
  [[nodiscard]] bool
  wait(Watches& watches, Interest interest, std::uint64_t index, const Watches::Changed& changed) {
    // Watched since before this look: nothing can have been missed, however fast commands come.
    if (std::exchange(missed_, std::nullopt) == interest) return true;
    watch_ = watches.add(interest, index, changed);
    if (watch_) return true;
    watch_ = watches.add(interest, Watches::kFromNowOn, changed);
    missed_ = std::move(interest);
    return false;
  }

private:
  Watches::Watch watch_;
  std::optional<Interest> missed_; ///< what is watched since the last look
};

} // namespace switchyard::catalog
