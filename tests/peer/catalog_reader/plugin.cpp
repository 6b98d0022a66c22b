// Logs when its read has begun, and how it has ended.
#include <switchyard/catalog/state.hpp>
#include <switchyard/plugin.hpp>
#include <switchyard/threads.hpp>

#include <atomic>
#include <switchyard_manifest.h>

namespace {

using namespace switchyard;

class EndlessReader {
public:
  EndlessReader(Host host, std::string_view) : host_{host}, catalog_{host} {}

  void activate() {
    thread_ = Thread{host_, "reader", [this] { read(); }};
  }

  void stop() {
    stops_ = true;
    thread_.join();
  }

private:
  void read() const {
    const auto status = catalog_.read([this](const CatalogReader& state) {
      host_.log(SY_LOG_INFO, "reads");
      while (!stops_)
        state.get("nodes", "none", [](auto&&...) {});
    });
    host_.log(SY_LOG_INFO, status == SY_AGAIN ? "given up" : "has ended");
  }

  const Host host_;
  const CatalogState catalog_;
  std::atomic<bool> stops_ = false;
  Thread thread_;
};

} // namespace

SY_CPP_PLUGIN(EndlessReader);
