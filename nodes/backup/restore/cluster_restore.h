#pragma once
// Restores a backup into a cluster, and holds the backup meanwhile. It gives the restorer a source
// that reads the store, reuses the bytes of present files, and adapts users.

#include "nodes/backup/restore/restore_selection.h"
#include "nodes/backup/restore/restored_users.h"
#include "nodes/client/procedures/restoring/cluster_restore.h"

namespace dogfs::backup {

// Errors of restore_from(). A mirror removes nothing after a failure. It refuses a backup
// that is incomplete, or that was not chosen by number and is dated in the future: kPrecondition.
Task<Result<RestoreSummary>> restore(Repository& repository, nodes::Client& client,
                                     RestoreSelection selection, RestoreOptions options,
                                     RootKeys keys = {});

}  // namespace dogfs::backup
