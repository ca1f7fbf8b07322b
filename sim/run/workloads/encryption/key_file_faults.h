#pragma once
// Simulates an operator who loses or mixes up master key files, and acts on the cluster's status.
// Each status is checked against the real files, and the keys that the servers have read.

#include "sim/run/workloads/reads/reader.h"
#include "sim/run/workloads/status/status_watch.h"

namespace dogfs::sim {

// The caller must restore the key files. Returns an error if the cluster did not answer.
Task<Result<void>> inject_key_file_fault(OperatorClients clients, Cluster& cluster,
                                         ReadRecord& record);

}  // namespace dogfs::sim
