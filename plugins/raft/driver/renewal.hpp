#pragma once

#include <switchyard/boundary.hpp>
#include <switchyard/interfaces.hpp>
#include <switchyard/raft/consensus.h>

#include <plugins/raft/driver/node.hpp>

#include <atomic>
#include <functional>
#include <utility>

namespace switchyard::raft {

/// A bootstrap() or recover() that waits or runs: whoever has asked is told once how it has ended,
/// also when it is dropped.
class Renewal {
public:
  Renewal(const Host& host, std::function<void(Node&)> work, sy_raft_done done, void* context)
      : host_{host}, work_{std::move(work)}, done_{done}, context_{context} {}

  ~Renewal() {
    if (done_ == nullptr) return;
    auto error = make_error();
    fill(&error, SY_CANCELLED, "raft is stopping, or is being replaced: nothing has happened");
    tell(SY_CANCELLED, error);
  }

  Renewal(const Renewal&) = delete;
  Renewal& operator=(const Renewal&) = delete;

  /// Nobody is told, then.
  void forget() noexcept { done_ = nullptr; }

  /// Once. `under_way` ends before anybody is told, who may ask again.
  void run(Node& node, std::atomic<bool>& under_way) {
    auto error = make_error();
    const auto status = at_boundary(&error, [&] { work_(node); });
    under_way = false;
    tell(status, error);
  }

private:
  void tell(sy_status status, const sy_error& error) noexcept {
    const auto done = std::exchange(done_, nullptr);
    call_back(host_, [&] { done(context_, status, 0, {}, status == SY_OK ? nullptr : &error); });
  }

  const Host host_;
  std::function<void(Node&)> work_;
  sy_raft_done done_;
  void* context_;
};

} // namespace switchyard::raft
