#pragma once
// One trial of a restore: builds a tree, takes a snapshot, makes mistakes, and restores the
// snapshot in place and elsewhere. A restore that reports success must give the snapshot's tree.

#include <string>

#include "core/base/random.h"
#include "sim/check/floors.h"
#include "sim/check/violation.h"
#include "sim/run/cluster/desk.h"

namespace dogfs::sim {

struct RestoreTrial {
  Desk desk;
  std::string top;  // a new directory, so that no late request of an earlier trial reaches it
  Random random;
  bool with_links = false;  // they enable mounts, which changes how the cluster frees files
  Violations& violations;
  Tally& tally;
};

// An error ends the trial without a verdict. Its snapshots stay.
Task<Result<void>> run_restore_trial(RestoreTrial trial);

}  // namespace dogfs::sim
