#include <plugins/catalog/endpoints/health.hpp>
#include <plugins/catalog/grpc/health_view.hpp>
#include <plugins/catalog/query/imported.hpp>
#include <plugins/catalog/state/indexes.hpp>
#include <proto/consul/message.hpp>

#include <algorithm>
#include <set>

namespace switchyard::catalog {
namespace {

subscribe::Event registered(const consul::CheckServiceNode& instance) {
  subscribe::Event event;
  auto& update = *event.mutable_servicehealth();
  update.set_op(subscribe::Register);
  *update.mutable_checkservicenode() = consul::message_of(instance);
  return event;
}

/// Says no more than which one.
subscribe::Event gone(
    const std::string& node, const std::string& id, const consul::ServiceSpecificRequest& request) {
  consul::CheckServiceNode instance;
  instance.node.emplace().node = node;
  instance.node->peer_name = request.peer_name;
  instance.service.emplace().id = id;
  instance.service->service = request.service_name;
  instance.service->peer_name = request.peer_name;
  auto event = registered(instance);
  event.mutable_servicehealth()->set_op(subscribe::Deregister);
  return event;
}

Health::Mark mark_of(const consul::CheckServiceNode& instance) {
  Health::Mark mark{std::max(instance.node->modify_index, instance.service->modify_index), 0};
  if (!instance.checks) return mark;
  for (const auto& check : *instance.checks)
    mark.newest = std::max(mark.newest, check.modify_index);
  mark.checks = instance.checks->size();
  return mark;
}

} // namespace

HealthView::HealthView(std::string name, std::string peer, bool connect, std::uint64_t index)
    : index_{index} {
  request_.service_name = std::move(name);
  request_.peer_name = std::move(peer);
  request_.connect = connect;
}

std::string HealthView::question() const {
  return std::to_string(request_.peer_name.size()) + (request_.connect ? '+' : ' ') +
         request_.peer_name + request_.service_name;
}

Health HealthView::read(const WhileOpen& state) const {
  Interest interest;
  consul::IndexedCheckServiceNodes health;
  read_at(state, request_.peer_name, interest, [&](const Reader& own, Interest& of_own) {
    service_nodes(own, request_, of_own, health);
    std::set<std::string_view> names{request_.service_name};
    if (health.nodes) {
      for (const auto& instance : *health.nodes) // proxies have names of their own
        names.insert(instance.service->service);
    }
    for (const auto name : names) {
      const auto renamed = std::string{kRenamedIndexPrefix}.append(name);
      health.index = std::max(health.index, get_index(own, renamed));
      of_own.keys.push_back(index_key(renamed));
    }
  });
  auto instances = std::move(health.nodes).value_or(std::vector<consul::CheckServiceNode>{});
  Health::Marks marks;
  for (const auto& instance : instances)
    marks[{instance.node->node, instance.service->id}] = mark_of(instance);
  return {
      .read_at = state.index(),
      .index = std::max<std::uint64_t>(health.index, 1),
      .interest = std::move(interest),
      .instances = std::move(instances),
      .marks = std::make_shared<const Health::Marks>(std::move(marks))};
}

HealthView::Events HealthView::advance(const Health& health) {
  const auto index = health.index;
  Events events;
  if (marks_) {
    events = changes(health);
    if (events.empty()) return events;
    // The index of what is left may be lower when something went, that of a stream never is.
    index_ = index > index_ ? index : health.read_at;
  } else if (index != index_ || request_.connect) { // of proxies that have gone it says nothing
    events = snapshot(health);
    index_ = index;
  }
  marks_ = health.marks;
  for (auto& event : events) {
    if (!event.newsnapshottofollow()) event.set_index(index_);
    if (!event.has_eventbatch()) continue;
    for (auto& each : *event.mutable_eventbatch()->mutable_events())
      each.set_index(index_);
  }
  return events;
}

HealthView::Events HealthView::snapshot(const Health& health) const {
  Events events;
  if (index_ != 0) events.emplace_back().set_newsnapshottofollow(true);
  std::ranges::transform(health.instances, std::back_inserter(events), registered);
  events.emplace_back().set_endofsnapshot(true);
  return events;
}

/// One event, whatever has changed: it is taken over as a whole.
HealthView::Events HealthView::changes(const Health& health) const {
  const auto& marks = *health.marks;
  Events events;
  for (const auto& instance : health.instances) {
    const Health::Instance key{instance.node->node, instance.service->id};
    const auto before = marks_->find(key);
    if (before == marks_->end() || before->second != marks.at(key))
      events.push_back(registered(instance));
  }
  for (const auto& [key, _] : *marks_)
    if (!marks.contains(key)) events.push_back(gone(key.first, key.second, request_));
  if (events.size() < 2) return events;
  subscribe::Event all;
  for (auto& event : events)
    *all.mutable_eventbatch()->add_events() = std::move(event);
  return {std::move(all)};
}

} // namespace switchyard::catalog
