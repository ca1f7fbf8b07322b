#pragma once
// The hunt of `dogfs sim mutants`. Each seed runs first without a planted bug, and tells which
// bugs' places it has reached. Then it runs with each of these bugs that still lives. Any other bug
// would give the very same run.

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "sim/run/mutants.h"
#include "tools/sim/seed_runs.h"

namespace dogfs::tool {

struct HuntedMutant {
  const sim::Mutant* mutant = nullptr;
  uint64_t seeds = 0;                // up to its death
  uint64_t runs = 0;                 // of these seeds, those that reached it
  uint64_t killed_by_seed = 0;       // 0: it lives
  std::string oracle = {};           // of those meant for it, one that fired
  std::set<std::string> fired = {};  // all that did, on the seed that killed it
  uint64_t visits = 0;
  uint64_t fault = 0;  // how often the fault came that it needs
};

struct HuntNews {
  std::function<void(const sim::RunResult&)> ran_clean;
  std::function<void(const HuntedMutant&)> killed;
};

// Ends when all mutants are dead, or the seeds are used up. kIo when no process can be made.
Result<void> hunt_mutants(const SeedRunsOptions& seeds, std::vector<HuntedMutant>& mutants,
                          const HuntNews& news);

}  // namespace dogfs::tool
