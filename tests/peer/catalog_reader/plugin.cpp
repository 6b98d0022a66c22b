// Logs when its read has begun, and how it has ended. With the key `observes` in its config it
// reads as an observer; with `hangs` it asks for nothing, and so cannot be given up.
#include <switchyard/catalog/state.hpp>
#include <switchyard/plugin.hpp>
#include <switchyard/threads.hpp>

#include <atomic>
#include <optional>
#include <switchyard_manifest.h>

namespace {

using namespace switchyard;

class EndlessReader {
public:
  EndlessReader(Host host, std::string_view config)
      : host_{host}, catalog_{host}, hangs_{config.find("hangs") != config.npos} {
    if (config.find("observes") != config.npos) observer_.emplace(host_, "reader", "nodes", *this);
  }

  static void check_config(std::string_view) {}

  void changed(std::uint64_t, bool) const { read(); }

  void activate() {
    if (!observer_) thread_ = Thread{host_, "reader", [this] { read(); }};
  }

  void stop() {
    stops_ = true;
    stops_.notify_all();
    thread_.join();
  }

private:
  void read() const {
    const auto status = catalog_.read([this](const CatalogReader& state) {
      host_.log(SY_LOG_INFO, "reads");
      if (hangs_) stops_.wait(false);
      while (!stops_)
        state.get("nodes", "none", [](auto&&...) {});
    });
    host_.log(SY_LOG_INFO, status == SY_AGAIN ? "given up" : "has ended");
  }

  const Host host_;
  const CatalogState catalog_;
  const bool hangs_;
  std::atomic<bool> stops_ = false;
  Thread thread_;
  std::optional<CatalogObserver<EndlessReader>> observer_;
};

} // namespace

SY_CPP_PLUGIN(EndlessReader);
