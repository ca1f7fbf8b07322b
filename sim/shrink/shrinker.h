#pragma once
// shrink: makes a failing run smaller for as long as it breaks the same promise (README.md). It
// runs nothing itself: a Judge does, so that a run that crashes costs only a worker. Given the same
// verdicts it makes the same steps.

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "sim/run/runner/run.h"

namespace dogfs::sim {

// A run is a function of the two.
struct Capsule {
  Scenario scenario;
  uint64_t seed = 0;
};

struct Finding {
  Capsule capsule;
  RunResult result;
  Violation violation;  // the one of the result that matters
};

// Of all kinds of clients, without the checkers.
uint64_t operations_of(const RunResult& result);

class Judge {
 public:
  struct Verdict {
    size_t index = 0;
    Finding finding;
  };
  virtual ~Judge() = default;
  // The first of the capsules that breaks the promise which `best` broke.
  virtual std::optional<Verdict> first_failing(const std::vector<Capsule>& capsules,
                                               const Finding& best) = 0;
  // True ends the shrinking with the best so far.
  virtual bool is_tired() const = 0;
};

// `shrunk` is told of each step.
Finding shrink(Finding failing, Judge& judge, const std::function<void(const Finding&)>& shrunk);

}  // namespace dogfs::sim
