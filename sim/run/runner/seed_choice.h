#pragma once
// SeedChoice: the order in which a hunt tries seeds with one mutant. It learns of each seed from a
// run without a planted bug, and prefers the seeds in which the mutant's fault came. Every seed
// that reaches the mutant's line has its turn in the end, so the order changes only what a hunt
// costs.

#include <cstdint>
#include <optional>
#include <vector>

#include "sim/mutants/mutants.h"
#include "sim/run/runner/run.h"

namespace dogfs::sim {

// How often the fault came that the mutant needs; 1 if it needs none.
uint64_t faults_for(const Mutant& mutant, const Tally& tally);

class SeedChoice {
 public:
  explicit SeedChoice(const Mutant& mutant) : mutant_(&mutant) {}

  // `visits`: how often the run has reached the mutant's line. Seeds come in their order.
  void add(const RunResult& clean, uint64_t visits);
  // Returns each seed once. With `more_will_come`, may return nothing to await a better seed.
  std::optional<uint64_t> take(bool more_will_come);

 private:
  struct SeedCandidate {
    uint64_t seed;
    double promise;  // 0: the fault did not come, or no oracle of the mutant judges the run
  };

  const Mutant* mutant_;
  std::vector<SeedCandidate> untried_;
  uint64_t taken_ = 0;
  uint64_t waits_ = 0;
};

}  // namespace dogfs::sim
