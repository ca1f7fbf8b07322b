#pragma once
// An operator loses key files or mixes them up, asks the cluster, and acts on the answers. Each
// answer is compared with the files and with the keys that the processes have read.

#include "sim/run/workloads/reads/reader.h"
#include "sim/run/workloads/status/status_watch.h"

namespace dogfs::sim {

// The caller must restore the key files. Returns an error if the cluster did not answer.
Task<Result<void>> inject_key_file_fault(OperatorClients desk, Cluster& cluster,
                                         ReadRecord& record);

}  // namespace dogfs::sim
