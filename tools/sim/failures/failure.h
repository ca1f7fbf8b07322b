#pragma once
// Finds the failing run and the one violated invariant that `sim shrink` and `sim explain` track. A
// run may break several invariants, and a smaller run need not break the others.

#include <optional>
#include <string>

#include "tools/sim/selected_run.h"

namespace dogfs::tool {

// The violation of the named oracle. Without a name: of an oracle that is meant for the mutant, or
// else the first. Nothing if there is no such violation.
std::optional<sim::Violation> choose_violation(const sim::RunResult& result,
                                               const std::string& mutant,
                                               const std::string& oracle);

// Runs the selected run. kPrecondition: it passes, or fails in a way that cannot be followed.
Result<sim::FailingRun> find_failure(const SelectedRun& subject, const std::string& oracle);

}  // namespace dogfs::tool
