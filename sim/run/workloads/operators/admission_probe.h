#pragma once
// Adds a metadata server, a chunk server and a user to a cluster, as the manual says, and records
// which of them were admitted. The cluster keeps them, so probe a branch of a run.

#include "sim/check/admissions.h"

namespace dogfs::sim {

class Cluster;
class RaftWatch;

// Runs the world until all are admitted, or for kAdmittedWithin. With `wipes`, the new metadata
// server then loses its disk and returns at another address, if the group can spare it.
AdmissionEvidence probe_admission(Cluster& cluster, const RaftWatch& watch, bool wipes);

}  // namespace dogfs::sim
