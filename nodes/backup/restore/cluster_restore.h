#pragma once
// Restores a backup into a cluster. It compares the two and writes only the differences, so the
// same call resumes a restore and keeps a standby. Each file appears whole; the tree does not.

#include "nodes/backup/restore/restore_options.h"
#include "nodes/backup/restore/restore_selection.h"
#include "nodes/client/client.h"

namespace dogfs::backup {

// A file that fails is reported to the observer and is no error, but nothing is removed then.
// kPrecondition, before any change: a mirror would lose a file that no restore has written, or its
// backup is incomplete.
Task<Result<RestoreSummary>> restore(Repository& repository, nodes::Client& client,
                                     RestoreSelection selection, RestoreOptions options);

}  // namespace dogfs::backup
