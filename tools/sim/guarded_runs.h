#pragma once
// Runs simulations in worker processes, so that a crash is a result like any other: a violation
// with the simulated time at which it came.

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "sim/shrink/shrinker.h"
#include "tools/sim/run_line.h"

namespace dogfs::tool {

using RunDeadline = std::optional<std::chrono::steady_clock::time_point>;

struct GuardedRuns {
  uint32_t workers = 1;
  uint64_t count = 1;
  RunDeadline deadline = {};  // runs still in flight at this time are abandoned
};

// Performs the run with this zero-based index. Called in a worker process.
using MakeRun = std::function<RunLine(uint64_t number)>;
// Called in the parent process as each run ends. Returning false stops all runs.
using RunCallback = std::function<bool(uint64_t number, RunLine line)>;

// Performs the runs in worker processes. Fails with kIo if no process can be started.
Result<void> run_guarded(const GuardedRuns& runs, const MakeRun& make, const RunCallback& told);
Result<RunLine> run_guarded(const std::function<RunLine()>& make);

// For a MakeRun: plants the mutant, if one is named, and runs the capsule.
RunLine run_capsule(const sim::Reproducer& capsule, const std::string& mutant,
                    sim::RunOptions options = {});

}  // namespace dogfs::tool
