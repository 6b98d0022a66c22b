#include <host/plugin/descriptor.hpp>
#include <host/plugin/plugin_code.hpp>

namespace switchyard::host {

OrRefusal<PluginCode> PluginCode::load(const ControlCaller& call, const StagedPlugin& plugin) {
  const auto library = std::make_shared<OrRefusal<Library>>(Library{});
  const auto loaded = call("dlopen()", [library, plugin](sy_error*) -> sy_status {
    *library = Library::open(plugin.name, plugin.path, plugin.staged, plugin.verified.platform);
    return SY_OK;
  });
  if (!loaded) return loaded.error();
  if (!*library) return library->error();
  const auto [code, offset] = (*library)->code();
  return PluginCode{
      *std::move(*library),
      LoadedCode{code.data(), code.size(), offset, plugin.name, plugin.generation, plugin.sha256}};
}

const sy_plugin& PluginCode::api() const {
  return isolated_ ? isolated_->api() : library_.descriptor();
}

std::optional<std::string> PluginCode::unload(const ControlCaller& call) {
  if (isolated_) {
    isolated_.reset();
    return std::nullopt;
  }
  const auto gone = std::make_shared<bool>(false);
  const auto unloading = std::make_shared<Library>(std::exchange(library_, {}));
  const auto unloaded = call("dlclose()", [gone, unloading](sy_error*) -> sy_status {
    *gone = unloading->unload();
    return SY_OK;
  });
  if (!unloaded) return unloaded.error().text;
  if (*gone) return std::nullopt;
  unloading->retain();
  return "the loader keeps it mapped";
}

void PluginCode::stay() {
  if (isolated_) return;
  library_.retain();
  known_->stay();
}

} // namespace switchyard::host
