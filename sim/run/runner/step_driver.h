#pragma once
// StepDriver: begins each step of a simulated run at its time. A step that is not due has no event
// in the world, only a look (World::look_at), so it cannot change the past. The same holds for a
// fault that waits for its point. Owned by the run.

#include <deque>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "sim/run/runner/witness/point_watch.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

class Injector;
class StepQueue;
class World;

class StepDriver {
 public:
  // The arguments outlive this object.
  StepDriver(World& world, Injector& injector, StepQueue& queue, const Scenario& scenario);
  // Call this when the workloads have started, and whenever the queue has grown.
  void schedule_next();
  // Tells `listener` of each point from the beginning of this step on, until end_faults().
  void list_points(size_t step, PointWatch::Listener listener);
  // The faults that still wait for their points do not come.
  void end_faults();

 private:
  void begin_next();
  void strike(size_t index);
  void await_point(size_t index);
  PointWatch& points();

  World& world_;
  Injector& injector_;
  StepQueue& queue_;
  const Scenario& scenario_;
  std::deque<Fault> faults_;         // the injector refers to them
  std::vector<std::string> struck_;  // by the last of those
  bool scheduled_ = false;
  std::unique_ptr<PointWatch> points_;  // made when a step first needs points
  std::set<size_t> awaiting_;           // the steps whose points have not come
  size_t listed_from_ = 0;
  PointWatch::Listener listener_;
};

}  // namespace dogfs::sim
