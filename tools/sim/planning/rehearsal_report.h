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

// `runs`: by seed, with seed 1 among them. `step`: "draining chunk-3". False: the step cannot be
// finished, or some run lost data or violated an invariant.
bool report_rehearsal(Output& output, const std::string& step, const sim::Rehearsal& rehearsal,
                      const std::map<uint64_t, sim::RunResult>& runs);

}  // namespace dogfs::tool
