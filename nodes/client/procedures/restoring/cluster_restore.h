#pragma once
// Restores a snapshot or a backup into a cluster. It compares the two and writes only the
// differences, so the same call resumes a restore and keeps a standby. Each file appears whole; the
// tree does not. For administrators.

#include "nodes/client/procedures/restoring/restore_options.h"
#include "nodes/client/procedures/restoring/restore_source.h"

namespace dogfs::procedures {

// An error means that no file was changed. kNoSpace: the restore cannot fit. kPrecondition: a
// mirror would lose a file that no restore has written. Later failures go to the observer, and are
// counted.
Task<Result<void>> restore_from(nodes::Client& client, RestoreSource& source, WantedImages wanted,
                                RestoreOptions options, RestoreSummary& done);

}  // namespace dogfs::procedures
