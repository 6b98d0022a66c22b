#include <host/serve/resolver.hpp>
#include <host/services/signals_blocked.hpp>

#include <boost/asio/post.hpp>
#include <boost/assert.hpp>

#include <chrono>
#include <condition_variable>
#include <cstring>
#include <deque>
#include <mutex>
#include <netdb.h>
#include <pthread.h>
#include <system_error>
#include <thread>
#include <utility>

namespace switchyard::host {

namespace net = boost::asio;

namespace {

constexpr std::chrono::seconds kIdleMax{10}; // of a thread

} // namespace

/// What the loop and the threads share.
struct Resolver::Pool {
  const LookUp look_up;
  const Loop::Executor executor;
  std::mutex mutex;
  std::condition_variable changed;
  Resolver* resolver; ///< null: it has gone, and perhaps its loop
  std::deque<Name> waiting;
  std::size_t threads = 0;
  std::size_t idle = 0;

  /// A thread of the pool.
  void serve() {
    std::unique_lock lock{mutex};
    for (;;) {
      ++idle;
      changed.wait_for(lock, kIdleMax, [&] { return !waiting.empty() || resolver == nullptr; });
      --idle;
      if (waiting.empty() || resolver == nullptr) break;
      auto name = std::move(waiting.front());
      waiting.pop_front();
      lock.unlock();
      auto found = look_up(name.first, name.second);
      lock.lock();
      if (resolver == nullptr) break;
      net::post(executor, [to = resolver, name = std::move(name), found = std::move(found)] {
        to->finish(name, found);
      });
    }
    --threads;
  }
};

Resolver::Resolver(Loop& loop, LookUp look_up)
    : pool_{new Pool{std::move(look_up), loop.executor(), {}, {}, this, {}}} {}

Resolver::~Resolver() {
  const std::lock_guard lock{pool_->mutex};
  pool_->resolver = nullptr;
  pool_->changed.notify_all();
}

std::uint64_t Resolver::start(std::string host, std::string port, std::function<void(Found)> done) {
  Name name{std::move(host), std::move(port)};
  const auto asked = asked_.find(name);
  if (asked == asked_.end() ? !ask(name) : asked->second.size() >= kLookupsMax) return 0;
  asked_[name].insert(++last_);
  lookups_.emplace(last_, Lookup{std::move(name), std::move(done)});
  return last_;
}

bool Resolver::ask(const Name& name) {
  const std::lock_guard lock{pool_->mutex};
  if (pool_->waiting.size() >= kWaitingMax) return false;
  if (pool_->waiting.size() >= pool_->idle && pool_->threads < kThreadsMax) {
    try {
      const SignalsBlocked blocked; // it may outlive those who take them
      std::thread{[pool = pool_] {
        pthread_setname_np(pthread_self(), "resolver");
        pool->serve();
      }}.detach();
      ++pool_->threads;
    } catch (const std::system_error&) {
      if (pool_->threads == 0) return false;
    }
  }
  pool_->waiting.push_back(name);
  pool_->changed.notify_one();
  return true;
}

void Resolver::abandon(std::uint64_t lookup) {
  const auto abandoned = lookups_.extract(lookup);
  if (!abandoned) return;
  const auto asked = asked_.find(abandoned.mapped().name);
  if (asked == asked_.end() || asked->second.erase(lookup) == 0 || !asked->second.empty()) return;
  const std::lock_guard lock{pool_->mutex};
  if (std::erase(pool_->waiting, asked->first) != 0) asked_.erase(asked); // else a thread has it
}

// A `done` may start lookups, which ask anew, and abandon those that are still to be told.
void Resolver::finish(const Name& name, const Found& found) {
  const auto asked = asked_.extract(name);
  for (const auto number : asked.mapped()) {
    if (const auto lookup = lookups_.extract(number)) lookup.mapped().done(found);
  }
}

Resolver::Found Resolver::ask_system(const std::string& host, const std::string& port) {
  addrinfo hints{};
  hints.ai_flags = AI_NUMERICSERV;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* first = nullptr;
  const int error = ::getaddrinfo(host.c_str(), port.c_str(), &hints, &first);
  if (error == EAI_SYSTEM) return std::string{std::strerror(errno)};
  if (error != 0) return std::string{::gai_strerror(error)};
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> all{first, &::freeaddrinfo};
  std::vector<net::ip::tcp::endpoint> endpoints;
  for (const auto* each = first; each != nullptr; each = each->ai_next) {
    auto& endpoint = endpoints.emplace_back();
    BOOST_ASSERT(each->ai_addrlen <= endpoint.capacity());
    std::memcpy(endpoint.data(), each->ai_addr, each->ai_addrlen);
    endpoint.resize(each->ai_addrlen);
  }
  return endpoints;
}

} // namespace switchyard::host
