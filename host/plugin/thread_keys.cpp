#include <host/plugin/thread_keys.hpp>

#include <climits>
#include <cstdint>
#include <dlfcn.h>
#include <link.h>
#include <pthread.h>

namespace switchyard::host {
namespace {

/// An entry of the table that glibc exports for debuggers. Source: its nptl_db/structs.def.
struct ThreadKey {
  std::uintptr_t sequence; ///< odd while the key exists
  std::uintptr_t destructor;
};

void destroy_nothing(void*) {}

/// The table is no interface of glibc's: it is believed if it has the size, and shows a key that is
/// made for the purpose.
std::span<const ThreadKey> thread_keys() {
  const auto* table = static_cast<const ThreadKey*>(::dlsym(RTLD_DEFAULT, "__pthread_keys"));
  Dl_info where{};
  void* symbol = nullptr;
  if (table == nullptr || ::dladdr1(table, &where, &symbol, RTLD_DL_SYMENT) == 0 ||
      symbol == nullptr ||
      static_cast<const ElfW(Sym)*>(symbol)->st_size != PTHREAD_KEYS_MAX * sizeof(ThreadKey))
    return {};
  const std::span<const ThreadKey> keys{table, PTHREAD_KEYS_MAX};
  pthread_key_t made = 0;
  if (::pthread_key_create(&made, &destroy_nothing) != 0) return {};
  const auto shown = made < keys.size() && keys[made].sequence % 2 == 1 &&
                     keys[made].destructor == reinterpret_cast<std::uintptr_t>(&destroy_nothing);
  ::pthread_key_delete(made);
  return keys.first(shown ? keys.size() : 0);
}

} // namespace

void delete_thread_keys(std::span<const std::byte> code) noexcept {
  static const auto keys = thread_keys();
  const auto begin = reinterpret_cast<std::uintptr_t>(code.data());
  for (pthread_key_t key = 0; key < keys.size(); ++key) {
    if (keys[key].sequence % 2 == 1 && keys[key].destructor - begin < code.size())
      ::pthread_key_delete(key);
  }
}

} // namespace switchyard::host
