#pragma once
// Makes a file or a tree equal to its state in a tree snapshot, which it holds meanwhile. It gives
// the restorer a source that shares the blocks of the snapshot.

#include "nodes/client/procedures/restoring/cluster_restore.h"

namespace dogfs::procedures {

// `path` is the snapshot's directory, or a path in it. Errors of restore_from(); kNotFound;
// kInvalid.
Task<Result<RestoreSummary>> restore_tree_snapshot(nodes::Client& client,
                                                   metadata::TreeSnapshot snapshot,
                                                   std::string path, RestoreOptions options);

}  // namespace dogfs::procedures
