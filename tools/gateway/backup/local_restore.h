#pragma once
// Restores a backup into a local directory, without a cluster. Each file appears whole, files with
// the right bytes are kept, and nothing is removed. No symbolic link below the directory is
// followed.

#include <string>

#include "nodes/backup/job_pool.h"
#include "nodes/backup/restore/restore_selection.h"
#include "nodes/client/procedures/restoring/restore_report.h"

namespace dogfs::tool {

struct LocalRestoreOptions {
  std::string directory;  // the destination, which is created if missing
  bool versions = false;  // noncurrent versions go to .dogfs-versions/ID/ of their directory
  bool settings = false;  // also restore the modes of existing directories, even if more permissive
  backup::ProgressObserver observer = {};
  procedures::RestoreReport report = {};
};

// Restores the selection. A file that fails is reported to the observer, and the restore continues.
Task<Result<backup::RestoreSummary>> restore_locally(backup::Repository& repository,
                                                     backup::RestoreSelection selection,
                                                     LocalRestoreOptions options);

}  // namespace dogfs::tool
