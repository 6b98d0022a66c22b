#include <host/crash/boundary.hpp>
#include <host/serve/dial_service.hpp>
#include <host/serve/give_to_plugin.hpp>
#include <host/serve/loop_service.hpp>
#include <host/serve/succession_service.hpp>
#include <host/serve/timer_service.hpp>
#include <host/services/instance_services.hpp>

#include <boost/asio/post.hpp>
#include <sys/socket.h>

#include <cstdint>
#include <fcntl.h>
#include <unistd.h>
#include <utility>

namespace switchyard::host {

namespace {

std::uint32_t current(const sy_host*) {
  const Loop* loop = Loop::current();
  return loop == nullptr ? SY_NO_LOOP : loop->index();
}

std::uint64_t now(const sy_host*) {
  return static_cast<std::uint64_t>(Loop::Clock::now().time_since_epoch().count());
}

sy_status post(const sy_host* host, std::uint32_t loop, sy_callback run, void* context) {
  auto& owner = InstanceServices::of(host);
  auto& loops = loops_of(host);
  if (loop >= loops.size()) return SY_INVALID;
  if (owner.phase == ServicePhase::Stopped) return SY_CANCELLED;
  owner.posts.fetch_add(1, std::memory_order_relaxed);
  boost::asio::post(loops[loop]->loop.executor(), [run, context, &owner] {
    call_plugin("a posted function", owner.plugin.c_str(), run, context);
    owner.ended(owner.posts);
  });
  return SY_OK;
}

/// AF_UNSPEC for what has no peer.
int family_of_peer(int descriptor) {
  sockaddr_storage peer{};
  socklen_t size = sizeof peer;
  const auto known = ::getpeername(descriptor, reinterpret_cast<sockaddr*>(&peer), &size) == 0;
  return known ? peer.ss_family : AF_UNSPEC;
}

/// The plugin can no longer do as it must with a client's descriptor, of which the host watches a
/// duplicate. A socket that listens may be shared with the next generation.
sy_status refuse_to_adopt(int descriptor, sy_status why) {
  if (family_of_peer(descriptor) != AF_UNSPEC) ::shutdown(descriptor, SHUT_RDWR);
  ::close(descriptor);
  return why;
}

sy_status adopt(const sy_host* host, std::int32_t descriptor, sy_connection** connection) {
  auto& owner = InstanceServices::of(host);
  LoopStages* loop = current_loop(host);
  const int flags = ::fcntl(descriptor, F_GETFL);
  if (loop == nullptr || flags < 0 || ::fcntl(descriptor, F_SETFL, flags | O_NONBLOCK) != 0)
    return refuse_to_adopt(descriptor, SY_INVALID);
  auto place = take_own_place(owner);
  if (!place) return refuse_to_adopt(descriptor, SY_CANCELLED);
  const auto number = loop->on_trial ? loop->connections.next_trial_id() : 0;
  const auto adopted = Connection::open(loop->connections, descriptor, {}, number);
  if (!adopted) return SY_LIMIT;
  (*adopted)->route_to(std::move(place), {}, -1);
  if (family_of_peer(descriptor) == AF_UNIX) (*adopted)->set_within_process();
  *connection = *adopted;
  return SY_OK;
}

} // namespace

Loops& loops_of(const sy_host* host) noexcept {
  return *static_cast<Loops*>(InstanceServices::of(host).loops.context);
}

LoopStages* current_loop(const sy_host* host) noexcept {
  const Loop* loop = Loop::current();
  return loop == nullptr ? nullptr : loops_of(host)[loop->index()].get();
}

namespace {

template <void (ConnectionOwner::*End)(const InstanceServices&)>
void end_connections(InstanceServices& owner) {
  for (const auto& loop : loops_of(&owner.host)) {
    owner.posts.fetch_add(1); // so that it is there when this runs
    boost::asio::post(loop->loop.executor(), [&owner, &connections = loop->connections] {
      (connections.*End)(owner);
      owner.ended(owner.posts);
    });
  }
}

void begin_turns(InstanceServices& owner) {
  for (const auto& loop : loops_of(&owner.host)) {
    owner.turns.fetch_add(1);
    boost::asio::post(loop->loop.executor(), [&owner] { owner.ended(owner.turns); });
  }
}

void give_all_held(InstanceServices& owner) {
  for (const auto& loop : loops_of(&owner.host))
    boost::asio::post(loop->loop.executor(), [&stages = *loop] { give_held(stages); });
}

} // namespace

sy_loops make_loop_service(std::uint32_t count) noexcept {
  return {sizeof(sy_loops), count, current, now, post, start_timer, stop_timer, adopt};
}

LoopServices loop_services(const sy_loops& service, Loops& loops) noexcept {
  return {
      &service,
      &kDialService,
      &loops,
      &cancel_dials,
      &end_connections<&ConnectionOwner::close_those_of>,
      &end_connections<&ConnectionOwner::free_those_of>,
      &end_connections<&ConnectionOwner::sever_those_of>,
      &begin_turns,
      &give_all_held,
      &kSuccessionService};
}

} // namespace switchyard::host
