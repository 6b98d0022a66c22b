#pragma once

#include <host/config/config.hpp>
#include <host/plugin/refusal.hpp>
#include <host/swap/swap_record.hpp>

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace switchyard::host {

class Instance;

/// Whether the copy of `version` is what it was, and can be `plugin`, whatever that pins.
[[nodiscard]] OrRefusal<std::string> judge_copy(const KeptVersion& version, PluginConfig plugin);

/// `<data_dir>/kept`: the bytes of the versions that swapped.json speaks of, each with its
/// signature beside it. A copy is owed first and made later, so that a disk that does not take it
/// can be tried again. One thread.
class KeptCopies {
public:
  /// `directory` is absolute, and is made with the first copy.
  explicit KeptCopies(std::string directory) : directory_{std::move(directory)} {}

  /// The path that `copy` has here: the data directory may have moved since it was made.
  [[nodiscard]] std::string find(const std::string& copy) const;

  /// The next make() copies `generation`, which is staged. Returns the path of that copy.
  std::string owe(const Instance& generation);

  [[nodiscard]] bool owes(const std::string& copy) const { return owed_.contains(copy); }

  [[nodiscard]] bool owes_any() const noexcept { return !owed_.empty(); }

  /// make() leaves the signature that is beside `copy`, which is owed.
  void spare_signature(const std::string& copy) { owed_.at(copy).signature.clear(); }

  /// The operator may have signed copies that are owed, for keys that only the configuration `file`
  /// names yet. Such a signature is spared if the next start takes it, and either not the
  /// generation's own, or that is known to be the older one: it has been `copied` before.
  void spare_signatures(PluginConfig plugin, const std::string& file, bool copied);

  struct Made {
    std::optional<std::string> problem; ///< a sentence of a copy that is still owed
    std::set<std::string> lost;         ///< copies whose generation has left meanwhile
  };

  /// Makes those that are owed, durably.
  [[nodiscard]] Made make();

  /// Removes every file but the copies that are `needed` and their signatures.
  void remove_all_but(const std::set<std::string>& needed) const;

private:
  /// What a copy is made of.
  struct Original {
    std::string staged;
    std::string bytes;     ///< instead, when that has been removed under its generation
    std::string signature; ///< empty: what is beside the copy stays
  };

  [[nodiscard]] int make(const std::string& copy, const Original& original) const;

  std::string directory_;
  std::map<std::string, Original> owed_; ///< by the paths of their copies
};

} // namespace switchyard::host
