#include <host/services/breach.hpp>
#include <host/services/instance_services.hpp>

#include <string>

namespace switchyard::host {
namespace {

std::string_view behind_the_function(Breach breach) {
  switch (breach) {
  case Breach::ConnectionOffLoop:
    return " of a connection was called on another thread than its loop, which can corrupt the "
           "server's memory: post the call to that loop";
  case Breach::TimerOffLoop:
    return " was called on another thread than the timer's loop, where it may fire meanwhile: post "
           "the call to that loop";
  case Breach::TimerGone:
    return " was called for a timer that has fired or been stopped: forget a timer at either";
  case Breach::RefusedButTaken: break;
  }
  return " has refused a connection that it had closed or given away: return SY_OK for such a one";
}

} // namespace

void tell_breach(InstanceServices& plugin, Breach breach, std::string_view function) {
  const auto bit = 1U << static_cast<unsigned>(breach);
  if ((plugin.breaches.fetch_or(bit, std::memory_order_relaxed) & bit) != 0) return;
  plugin.shared.log.write(
      plugin.plugin,
      SY_LOG_ERROR,
      std::string{kBreachMark}.append(function).append(behind_the_function(breach)));
}

} // namespace switchyard::host
