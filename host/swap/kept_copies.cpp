#include <host/file/new_file.hpp>
#include <host/file/read_directory.hpp>
#include <host/file/trusted_user.hpp>
#include <host/plugin/instance.hpp>
#include <host/plugin/source.hpp>
#include <host/swap/configured_file.hpp>
#include <host/swap/kept_copies.hpp>

#include <sys/stat.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <system_error>
#include <unistd.h>

namespace switchyard::host {

namespace fs = std::filesystem;

namespace {

bool is_ours(const std::string& name) {
  const auto owner = owner_of(name);
  return owner && is_trusted_user(*owner);
}

/// Gives the bytes of `staged` the name `copy` as well, whatever has had it. 0, or errno.
int link_durably(const std::string& staged, const std::string& copy) {
  // The bytes before the name: after a loss of power it would be that of an empty file.
  if (const auto durable = make_durable(staged); !durable) return durable.error().value();
  const auto next = copy + ".next";
  ::unlink(next.c_str());
  const auto done =
      ::link(staged.c_str(), next.c_str()) == 0 && ::rename(next.c_str(), copy.c_str()) == 0;
  return done ? 0 : errno;
}

} // namespace

OrRefusal<std::string> judge_copy(const KeptVersion& version, PluginConfig plugin) {
  plugin.sha256 = version.sha256;
  return judge_library({plugin.name, version.copy, "the command line"}, plugin);
}

std::string KeptCopies::find(const std::string& copy) const {
  return directory_ + '/' + fs::path{copy}.filename().native();
}

std::string KeptCopies::owe(const Instance& generation) {
  auto copy =
      directory_ + '/' + generation.name() + '-' + generation.sha256().substr(0, 16) + ".so";
  owed_[copy] = {generation.staged(), generation.bytes_if_removed(), generation.signature()};
  return copy;
}

void KeptCopies::spare_signatures(PluginConfig plugin, const std::string& file, bool copied) {
  plugin.sha256.clear();
  for (auto& [copy, original] : owed_) {
    const auto beside = signature_of({plugin.name, copy, {}});
    if (!beside || beside->empty() || *beside == original.signature) continue;
    if (const auto next = next_config(file)) plugin.trusted_keys = next->host.trusted_keys;
    const auto is_taken = [&, &staged = original.staged](const std::string& signature) {
      return judge_library({plugin.name, staged, {}, signature}, plugin).has_value();
    };
    if (is_taken(*beside) && (copied || !is_taken(original.signature))) original.signature.clear();
  }
}

KeptCopies::Made KeptCopies::make() {
  Made made;
  for (const auto& [copy, original] : std::exchange(owed_, {})) {
    const auto error = make(copy, original);
    if (error == ENOENT) {
      made.lost.insert(copy);
    } else if (error != 0) {
      made.problem = copy + " cannot be made: " + error_text(error);
      owed_.emplace(copy, original);
    }
  }
  return made;
}

/// 0, or errno: ENOENT when its generation has left meanwhile.
int KeptCopies::make(const std::string& copy, const Original& original) const {
  if (::mkdir(directory_.c_str(), 0700) != 0 && errno != EEXIST) return errno;
  if (!is_ours(directory_)) return EPERM;
  if (!original.bytes.empty()) {
    const auto written = write_file(copy, original.bytes, 0500, Existing::Replace);
    if (!written) return written.error().value();
  } else if (std::error_code none; !fs::equivalent(original.staged, copy, none)) {
    // One from before may have been damaged since; it has to do when there is no other.
    const auto error = link_durably(original.staged, copy);
    if (error != 0 && error != ENOENT) return error;
  }
  if (const auto durable = make_durable(copy); !durable) return durable.error().value();
  if (original.signature.empty()) return 0;
  const auto written = write_file(copy + ".sig", original.signature, 0400, Existing::Replace);
  return written ? 0 : written.error().value();
}

void KeptCopies::remove_all_but(const std::set<std::string>& needed) const {
  if (!is_ours(directory_)) return; // a stranger's link may lead to anything of ours
  std::error_code ec;
  for (const auto& entry : read_directory(directory_)) {
    auto copy = entry.path();
    if (copy.extension() == ".sig") copy.replace_extension();
    if (!needed.contains(copy.native())) fs::remove(entry.path(), ec);
  }
}

} // namespace switchyard::host
