#pragma once
// The report of `dogfs admin rehearse`, for people and as JSON. The run without faults gives the
// verdict; the others give a median and a worst case.

#include <map>
#include <string>

#include "sim/rehearsal/rehearsal.h"

namespace dogfs::tool {

class Output;
struct StepImpact;

// Prints the reason and returns true if the cluster says that the step loses data or cannot end.
bool report_objection(Output& output, const std::string& step, const StepImpact& outlook);

// Prints the simulated results of `step`, such as "draining chunk-3". `runs` is keyed by seed, and
// must include seed 1. Returns false if the step cannot finish, or a run lost data or violated an
// invariant.
bool report_rehearsal(Output& output, const std::string& step, const sim::Rehearsal& rehearsal,
                      const std::map<uint64_t, sim::RunResult>& runs);

}  // namespace dogfs::tool
