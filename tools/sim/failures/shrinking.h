#pragma once
// Shrinks a failure with worker processes (sim/shrink), and keeps the smallest scenario so far in a
// file, so that an interruption loses nothing.

#include <string>

#include "tools/sim/failures/shrink_budget.h"
#include "tools/sim/selected_run.h"

namespace dogfs::tool {

class Output;

struct ShrinkSettings {
  SelectedRun subject;
  std::string file;  // receives the shrunk scenario
  uint32_t workers = 1;
  ShrinkBudget budget;
};

struct ShrinkOutcome {
  sim::FailingRun finding;
  uint64_t runs = 0;
  bool finished = false;  // the shrink completed within its budget
};

// Minimises the failing scenario into a file, with progress on a terminal. Fails if a write fails.
Result<ShrinkOutcome> shrink_to_file(Output& output, const ShrinkSettings& shrinking,
                                     const sim::FailingRun& failing);

// Fails with kInvalid if the seed is too large to be stored in a scenario file.
Result<void> check_seed_fits_file(uint64_t seed);

}  // namespace dogfs::tool
