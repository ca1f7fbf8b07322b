#include "sim/run/runner/step_driver.h"

#include <utility>

#include "sim/run/faults/injector.h"
#include "sim/run/workloads/steps/step_queue.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace dogfs::sim {

StepDriver::StepDriver(World& world, Injector& injector, StepQueue& queue, const Scenario& scenario)
    : world_(world), injector_(injector), queue_(queue), scenario_(scenario) {
  injector.on_fault([this](const Fault& fault, const Host* victim, bool) {
    if (victim != nullptr && !faults_.empty() && &fault == &faults_.back())
      struck_.push_back(victim->name());
    return [] {};
  });
  queue.on_end([this](size_t index) {
    const std::string& client = queue_.results()[index].client;
    world_.trace().act(client.empty() ? "injector" : client, "{}", queue_.outcome_in_words(index));
    schedule_next();
  });
}

void StepDriver::schedule_next() {
  const auto due = queue_.due();
  if (!due || std::exchange(scheduled_, true)) return;
  world_.look_at(*due, [this] {
    begin_next();
    scheduled_ = false;
    schedule_next();
  });
}

void StepDriver::begin_next() {
  const size_t index = queue_.take();
  const ScenarioStep& step = scenario_.steps[index];
  if (listener_ && index == listed_from_) points().listen(listener_);
  if (step.kind == StepKind::kHeal) return queue_.end_fault(index, injector_.heal(step.nodes));
  if (step.kind == StepKind::kFault) return step.fault.point ? await_point(index) : strike(index);
  if (points_) points_->note_step(index);
  std::vector<std::string> hosts;
  for (const Host* host : injector_.victims(step.nodes)) hosts.push_back(host->name());
  queue_.dispatch(index, std::move(hosts));
}

void StepDriver::strike(size_t index) {
  injector_.inject_now(faults_.emplace_back(scenario_.steps[index].fault));
  queue_.end_fault(index, std::exchange(struck_, {}));
}

// The fault comes when all events of the point's instant have run. By then the message has not
// arrived, and the disk operation has not happened.
void StepDriver::await_point(size_t index) {
  awaiting_.insert(index);
  points().listen([this, index](const SeenPoint& seen) {
    if (seen.point != scenario_.steps[index].fault.point) return;
    world_.look_at(world_.now(), [this, index] {
      if (awaiting_.erase(index) > 0) strike(index);
      if (awaiting_.empty() && !listener_) points_.reset();  // it decodes every message
    });
  });
}

PointWatch& StepDriver::points() {
  if (!points_) points_ = std::make_unique<PointWatch>(world_);
  return *points_;
}

void StepDriver::list_points(size_t step, PointWatch::Listener listener) {
  listed_from_ = step;
  listener_ = std::move(listener);
}

void StepDriver::end_faults() {
  points_.reset();
  for (const size_t index : std::exchange(awaiting_, {})) queue_.end_missed_fault(index);
}

}  // namespace dogfs::sim
