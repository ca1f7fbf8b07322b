#pragma once
// Gaps: the parts of the metadata state machine that a range of seeds has never reached. Each part
// is a figure of a run. "committed.copy" counts an operation of table.def, "committed.copy.steps"
// an optional member or flag that differs from its default, and "stale.repair.placement" a check
// that found its subject changed (core/namespace/rules/stale_work.h). A run omits the figures that
// are 0.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sim/check/floors.h"

namespace dogfs::sim {

class RaftWatch;

inline constexpr uint64_t kGapSeedsMin = 1000;  // a shorter campaign only prints its gaps

struct CoverageGap {
  std::string figure;
  std::string_view excuse;  // why no run can reach the figure; empty if a run should
};

void count_committed_requests(const RaftWatch& watch, Tally& tally);
// Moves this thread's counts of stale work into `tally`.
void take_stale_work(Tally& tally);
// `figures` is the sum over all seeds. An operation that never came stands for its members, too.
std::vector<CoverageGap> find_gaps(const Tally& figures);

}  // namespace dogfs::sim
