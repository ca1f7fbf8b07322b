#pragma once
// Forced recovery of a cluster, on the data directories of all metadata servers that
// are left. None of them may run. Each group goes on from its best log; the groups are made to
// agree (core/namespace/recovery); and the survivors that held a group become its voters.
// If directories are damaged, the best log is merged from the intact entries of all.
//
// It may be cut off anywhere and run again. Until it has ended, no server starts on a directory
// that it has begun to change.

#include <functional>
#include <string>
#include <vector>

#include "core/base/error.h"
#include "core/env/env.h"
#include "core/trust/state.h"

namespace dogfs::nodes {

using DirectoryWork = std::function<Task<Result<void>>(Env&)>;

struct SurvivingDirectory {
  std::string name;  // the directory's name in messages
  // Runs the work to its end, on an Env whose disk is this directory.
  std::function<Result<void>(const DirectoryWork&)> run;
};

// A callback that gets the recovery plan before snapshots are written, and may refuse it.
using BeforeWriting = std::function<Result<void>(const std::vector<std::string>&)>;

// Recovers a cluster of one group (forced_recovery.h) or of several, and returns what was lost and
// done, in lines for a person. With `dry_run` nothing is written. Errors as for inspect_survivor();
// kPrecondition: no survivor holds some group, or a directory is from before an earlier recovery;
// kInvalid: the directories are not of different servers of one cluster. Without `force`, also
// kPrecondition: a survivor has no valid key, or damage costs entries.
Result<std::vector<std::string>> recover_cluster(const std::vector<SurvivingDirectory>& directories,
                                                 bool dry_run,
                                                 const BeforeWriting& before_writing = {},
                                                 bool force = false);

// The state of trust at the end of the log on the Env's disk; version 0 if the cluster was never
// secure. Only reads. kNotFound: there is no log; kCorrupt, kIo.
Task<Result<trust::State>> read_stored_trust(Env& env);

}  // namespace dogfs::nodes
