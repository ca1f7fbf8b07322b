#pragma once
// Judges the durations of all operations of a run by promise P8, and counts how many of them the
// promise covered. Their errors are judged when they occur. Pure.

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sim/check/floors.h"
#include "sim/check/promise/usability_record.h"
#include "sim/check/service/sample.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

struct CommittedCommand;

// The times of the early steps of one copy. A copy that begins again makes another pass.
using CopyPass = std::vector<Instant>;
std::vector<CopyPass> copy_passes(const std::vector<CommittedCommand>& commands);

// `faults`: from when until when each fault lasted. Reports kLiveness for a late operation, and
// returns the figures "promise.*".
Tally check_promised_operations(const UsabilityRecord& record, const std::vector<Sample>& samples,
                                const std::vector<std::pair<Instant, Instant>>& faults,
                                Violations& violations, const std::vector<CopyPass>& copies = {});

// The shares of the operations that P8 judged, in percent, by the summed figures of any runs.
struct PromisedShares {
  double of_all = 0;
  double during_faults = 0;  // of the operations that began while a fault lasted
  std::string text() const;
};
// Returns nothing if the runs had no operations.
std::optional<PromisedShares> promised_shares(const Tally& figures);

}  // namespace dogfs::sim
