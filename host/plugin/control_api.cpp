#include <host/crash/boundary.hpp>
#include <host/plugin/control_api.hpp>
#include <host/services/failure.hpp>

#include <utility>
#include <vector>

namespace switchyard::host {

OrRefusal<void> ControlApi::call(const char* function, std::function<sy_status(sy_error*)> body) {
  if (!health_overdue()) return call_(function, std::move(body));
  return refuse(RefusalCode::CallHung, call_.plugin, {"health()", duration_text(call_.limit)});
}

bool ControlApi::health_overdue() {
  call_.control.settle();
  return asked_ && !asked_->has_ended();
}

OrRefusal<void> ControlApi::init(const sy_host& host, std::string config) {
  const auto made = std::make_shared<sy_instance*>(std::exchange(instance_, nullptr));
  auto inited = call(
      "init()", [made, table = table_, host = &host, text = std::move(config)](sy_error* error) {
        return noted(table->init)(host, {text.data(), text.size()}, made.get(), error);
      });
  if (!inited) return inited;
  if (*made == nullptr) {
    return refuse(RefusalCode::CallFailed, call_.plugin, {"init()", "it gives no instance"});
  }
  instance_ = *made;
  return {};
}

OrRefusal<void> ControlApi::start() {
  return call("start()", [table = table_, of = instance_](sy_error* error) {
    return noted(table->start)(of, error);
  });
}

OrRefusal<void> ControlApi::activate() {
  return call("activate()", [table = table_, of = instance_](sy_error* error) {
    return noted(table->activate)(of, error);
  });
}

OrRefusal<void> ControlApi::take_over(std::shared_ptr<const HandedOver> state) {
  return call(
      "take_over()", [table = table_, of = instance_, handed = std::move(state)](sy_error* error) {
        std::vector<int> numbers;
        for (const auto& descriptor : handed->descriptors)
          numbers.push_back(descriptor.get());
        const sy_state given{
            .struct_size = sizeof(sy_state),
            .version = handed->version,
            .data = {handed->data.data(), handed->data.size()},
            .descriptors = numbers.data(),
            .descriptor_count = numbers.size()};
        return noted(table->take_over)(of, &given, error);
      });
}

OrRefusal<std::shared_ptr<const HandedOver>> ControlApi::quiesce(std::uint32_t version) {
  const auto sink = std::make_shared<StateSink>(version);
  auto quiet = call("quiesce()", [table = table_, of = instance_, sink](sy_error* error) {
    return noted(table->quiesce)(of, &sink->table, error);
  });
  if (!quiet) return quiet.error();
  return std::shared_ptr<const HandedOver>{sink, &sink->handed};
}

std::function<sy_status(sy_error*)> ControlApi::health_call() const {
  return
      [table = table_, of = instance_](sy_error* error) { return noted(table->health)(of, error); };
}

OrRefusal<void> ControlApi::health() {
  return call("health()", health_call());
}

void ControlApi::ask_for_health() {
  if (!asked_ && call_.control.idle()) asked_.emplace(call_, "health()", health_call());
}

std::optional<OrRefusal<void>> ControlApi::take_health() {
  if (!asked_) return std::nullopt;
  const bool idle = call_.control.idle(); // first: one that has not ended then is given up
  if (asked_->has_ended()) return std::exchange(asked_, std::nullopt)->outcome();
  return idle ? std::optional{asked_->outcome()} : std::nullopt;
}

OrRefusal<void> ControlApi::drain(std::uint64_t deadline, std::shared_ptr<DrainEnd> end) {
  return call(
      "drain()", [table = table_, of = instance_, deadline, end = std::move(end)](sy_error* error) {
        const auto reach = [](void* context) { static_cast<DrainEnd*>(context)->reach(); };
        const auto status = noted(table->drain)(of, deadline, reach, end.get());
        return status == SY_OK ? status : fail(error, status, "only its log can say why");
      });
}

OrRefusal<void> ControlApi::abort_all() {
  if (instance_ == nullptr) return {};
  return call("abort_all()", [table = table_, of = instance_](sy_error*) -> sy_status {
    noted(table->abort_all)(of);
    return SY_OK;
  });
}

OrRefusal<void> ControlApi::stop() {
  if (instance_ == nullptr) return {};
  return call("stop()", [table = table_, of = instance_](sy_error* error) {
    return noted(table->stop)(of, error);
  });
}

OrRefusal<void> ControlApi::destroy() {
  if (instance_ == nullptr) return {};
  auto destroyed = call("destroy()", [table = table_, of = instance_](sy_error*) -> sy_status {
    noted(table->destroy)(of);
    return SY_OK;
  });
  if (destroyed) instance_ = nullptr;
  return destroyed;
}

} // namespace switchyard::host
