#pragma once
// Exploration: plans the trials of one scenario. The run without a strike gives the points for
// single faults, and each single fault gives the points of its recovery for a second fault. This
// class runs nothing. Given the same points in the same order, it plans the same trials.

#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include "core/base/error.h"
#include "sim/explore/merged_points.h"
#include "sim/explore/strikes.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

// The strikes of one run, in the order of their times.
using Trial = std::vector<Strike>;

// "A, and then B"
std::string describe(const Trial& trial);

class Exploration {
 public:
  // With `merges` false, no trial stands for another. kInvalid: nothing can be explored.
  static Result<Exploration> of(Scenario scenario, bool merges);

  // The scenario that stages the trial. With a strike it lacks the expectations that presume a
  // run without one, such as a step's `expect`.
  Scenario scenario_of(const Trial& trial) const;
  // The index of the step from whose beginning points count, in each of these scenarios.
  size_t first_step() const { return first_step_; }
  // Collects the points of that trial's run.
  PointMerger merger_for(const Trial& trial) const;

  // Call this once, with the points of the run without a strike.
  std::vector<Trial> single_faults(const MergedPoints& points);
  // Takes the points of the run of `single`. Leaves out the trials that are like earlier ones.
  std::vector<Trial> double_faults(const Trial& single, const MergedPoints& points);

 private:
  Exploration(Scenario scenario, size_t first_step, bool merges);

  Scenario scenario_;
  size_t first_step_;
  bool merges_;
  std::set<std::string> usual_;    // the kinds and states of the points without a strike
  std::set<std::string> planned_;  // the kinds of the double faults so far
};

}  // namespace dogfs::sim
