#pragma once
// The hunt of `dogfs sim mutants`. Each seed runs first without a planted bug, and tells which
// bugs' places it has reached. Any other bug would give the very same run. In each round some more
// seeds run so, and then each living bug is planted in the seed that suits it best (seed_choice.h).

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "sim/mutants/mutants.h"
#include "tools/sim/seed_runs.h"

namespace dogfs::tool {

struct HuntedMutant {
  const sim::Mutant* mutant = nullptr;
  uint64_t seeds = 0;                // up to the seed that killed it
  uint64_t runs = 0;                 // in which it was planted
  uint64_t killed_by_seed = 0;       // 0: it lives
  std::string oracle = {};           // of those meant for it, one that fired
  std::set<std::string> fired = {};  // all that did, on the seed that killed it
  uint64_t visits = 0;
  uint64_t fault = 0;  // how often the fault came that it needs
};

struct HuntCallbacks {
  std::function<void(const sim::RunResult&)> ran_clean;
  std::function<void(const HuntedMutant&)> killed;
};

// Ends when all mutants are dead, or the seeds are used up. kIo when no process can be made.
Result<void> hunt_mutants(const SeedRunsOptions& seeds, std::vector<HuntedMutant>& mutants,
                          const HuntCallbacks& news);

}  // namespace dogfs::tool
