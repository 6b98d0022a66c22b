#pragma once

#include <switchyard/workers.hpp>

#include <plugins/catalog/store/store.hpp>

#include <chrono>
#include <list>
#include <mutex>
#include <string>

namespace switchyard::catalog {

/// States that wait for their last reader, to be closed by a thread that may wait for the disk. A
/// backup may read one for minutes, and opens its files as it comes to them. Any thread but a loop.
class ClosingStates {
public:
  /// `workers` have ended before this goes.
  explicit ClosingStates(Workers& workers) : workers_{workers} {}

  /// Of a state that has been replaced: `directory` is removed as well, now or by a worker.
  void remove(Store::Unread state, std::string directory);

  /// Of the state that counts: it is left to close().
  void add(Store::Unread state);

  /// Closes those whose readers are done within `limit`. Nothing is removed from now on of what is
  /// here: the directories may be another version's, which clears them when it opens the state.
  void close(std::chrono::seconds limit);

private:
  struct Closing {
    Store::Unread state;
    std::string to_remove; ///< empty: nothing
  };

  void remove_unread();

  Workers& workers_;
  std::mutex mutex_;
  std::list<Closing> states_;
};

} // namespace switchyard::catalog
