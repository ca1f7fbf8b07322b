#pragma once
// shrink: makes a failing run smaller for as long as it breaks the same guarantee (README.md). It
// runs nothing itself: a CandidateRunner does, so that a run that crashes costs only a worker.
// Given the same verdicts it makes the same steps.

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "sim/run/runner/run.h"

namespace dogfs::sim {

// A scenario and a seed, which together determine a run.
struct Reproducer {
  Scenario scenario;
  uint64_t seed = 0;
};

struct FailingRun {
  Reproducer capsule;
  RunResult result;
  Violation violation;  // the violation in `result` that shrinking must preserve
};

// Counts the operations of all kinds of clients, excluding the checkers.
uint64_t operations_of(const RunResult& result);

class CandidateRunner {
 public:
  struct Verdict {
    size_t index = 0;
    FailingRun finding;
  };
  virtual ~CandidateRunner() = default;
  // Runs the candidates, and returns the first that breaks the same guarantee as `best`.
  virtual std::optional<Verdict> first_failing(const std::vector<Reproducer>& capsules,
                                               const FailingRun& best) = 0;
  // Returning true stops the shrinking at the smallest failing run so far.
  virtual bool is_tired() const = 0;
};

// `shrunk` is called after each successful reduction.
FailingRun shrink(FailingRun failing, CandidateRunner& judge,
                  const std::function<void(const FailingRun&)>& shrunk);

}  // namespace dogfs::sim
