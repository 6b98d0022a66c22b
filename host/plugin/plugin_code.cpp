#include <host/plugin/descriptor.hpp>
#include <host/plugin/keep_for_ever.hpp>
#include <host/plugin/plugin_code.hpp>

#include <functional>
#include <memory>
#include <string>
#include <utility>

namespace switchyard::host {
namespace {

/// A call of the dynamic loader, which has one lock for the process. Behind one that was given up
/// every other would hang, too, and be blamed for it.
OrRefusal<void>
call_loader(const ControlCaller& call, const char* function, std::function<void()> body) {
  static std::weak_ptr<const std::string> hung; // its plugin, until it returns
  if (const auto culprit = hung.lock())
    return refuse(RefusalCode::LoaderHeld, call.plugin, {*culprit});
  const auto caller = std::make_shared<const std::string>(call.plugin);
  auto done = call(function, [caller, body = std::move(body)](sy_error*) -> sy_status {
    body();
    return SY_OK;
  });
  if (!done && done.error().code == RefusalCode::CallHung) hung = caller;
  return done;
}

} // namespace

OrRefusal<PluginCode> PluginCode::load(const ControlCaller& call, const StagedPlugin& plugin) {
  const auto library = std::make_shared<OrRefusal<Library>>(Library{});
  const auto loaded = call_loader(call, "dlopen()", [library, plugin] {
    *library = Library::open(plugin.name, plugin.path, plugin.staged, plugin.verified.platform);
  });
  if (!loaded) {
    if (loaded.error().code == RefusalCode::CallHung) keep_for_ever(library); // should it return
    return loaded.error();
  }
  if (!*library) return library->error();
  const auto [code, offset] = Library::code_of(plugin.staged);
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
  // The call has it: one that returns late unmaps it all the same, and others get its addresses.
  const auto gone = std::make_shared<bool>(false);
  const auto leaving = std::make_shared<PluginCode>(std::move(*this));
  const auto unloaded = call_loader(call, "dlclose()", [gone, leaving] {
    *gone = leaving->library_.unload();
    if (!*gone) leaving->stay();
  });
  if (!unloaded && unloaded.error().code != RefusalCode::CallHung) leaving->stay();
  if (!unloaded) return unloaded.error().text;
  if (*gone) return std::nullopt;
  return "the loader keeps it mapped";
}

void PluginCode::stay() {
  if (isolated_) return isolated_->give_up();
  library_.retain();
  known_->stay();
}

} // namespace switchyard::host
