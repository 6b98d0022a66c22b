#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

#include <functional>
#include <utility>

namespace switchyard::host {

/// More than a request takes from the accept to its answer, each of which is a turn of its own.
inline constexpr int kTurnsOfRequest = 8;

/// Runs `step`, which may take seconds, on the main thread's `context`, once who waits at the
/// control socket has been answered.
inline void behind_others(
    boost::asio::io_context& context, std::function<void()> step, int turns = kTurnsOfRequest) {
  boost::asio::post(context, [&context, step = std::move(step), turns]() mutable {
    turns > 1 ? behind_others(context, std::move(step), turns - 1) : step();
  });
}

} // namespace switchyard::host
