// Logs when its read has begun, and how it has ended. With the key `observes` in its config it
// reads as an observer; with `hangs` it asks for nothing, and so cannot be given up; with
// `invokes` it reads through net/rpc, and does not return from being told the answer; with
// `waits` besides, that is a blocking query.
#include <switchyard/catalog/state.hpp>
#include <switchyard/netrpc/invoker.hpp>
#include <switchyard/plugin.hpp>
#include <switchyard/threads.hpp>

#include <atomic>
#include <future>
#include <optional>
#include <switchyard_manifest.h>

namespace {

using namespace switchyard;

class EndlessReader {
public:
  EndlessReader(Host host, std::string_view config)
      : host_{host},
        catalog_{host},
        hangs_{config.find("hangs") != config.npos},
        waits_{config.find("waits") != config.npos} {
    if (config.find("invokes") != config.npos) netrpc_.emplace(host_);
    if (config.find("observes") != config.npos) observer_.emplace(host_, "reader", "nodes", *this);
  }

  static void check_config(std::string_view) {}

  void changed(std::uint64_t, bool) const { read(); }

  void activate() {
    if (!observer_) thread_ = Thread{host_, "reader", [this] { netrpc_ ? invoke() : read(); }};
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

  /// Asks until the catalog has an answer that is no error.
  void invoke() const {
    constexpr std::string_view kNow = "\x81\xa3Key\xa0"; // {"Key": ""}
    // {"Key": "k", "AllowStale": true, "MinQueryIndex": 64}
    constexpr std::string_view kLater = "\x83\xa3Key\xa1k\xaa"
                                        "AllowStale\xc3\xadMinQueryIndex\x40";
    const auto* const method = waits_ ? "KVS.Get" : "KVS.List";
    const auto request = std::as_bytes(std::span{waits_ ? kLater : kNow});
    if (waits_) host_.log(SY_LOG_INFO, "reads");
    while (!stops_) {
      const auto told = std::make_shared<std::promise<void>>();
      const auto answered = told->get_future();
      const auto done = [this, told](const NetrpcOutcome& outcome) {
        if (outcome.status == SY_OK && outcome.error.empty()) {
          host_.log(SY_LOG_INFO, waits_ ? "answered" : "reads");
          stops_.wait(false);
        }
        told->set_value();
      };
      if (netrpc_->invoke(method, request, done) == SY_OK) answered.wait();
    }
  }

  const Host host_;
  const CatalogState catalog_;
  const bool hangs_;
  const bool waits_;
  std::atomic<bool> stops_ = false;
  std::optional<NetrpcInvoker> netrpc_;
  Thread thread_;
  std::optional<CatalogObserver<EndlessReader>> observer_;
};

} // namespace

SY_CPP_PLUGIN(EndlessReader);
