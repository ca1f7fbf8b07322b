#pragma once
// Finds the tree snapshots that overlap a path, and the subtree where they overlap, for commands
// that check or list that path. Errors are those of list_tree_snapshots().

#include <string>
#include <vector>

#include "nodes/client/snapshots/tree_snapshots.h"

namespace dogfs::nodes {

struct SnapshotPart {
  metadata::TreeSnapshot snapshot;
  std::string top;  // the deeper of the snapshot's path and the given path; may not exist
};

// Returns the parts of all snapshots at or below `path`, oldest first.
Task<Result<std::vector<SnapshotPart>>> snapshot_parts(Client& client, std::string path);
// These two change the snapshot of exactly this directory, and never that of a directory above.
// kNotFound, and the errors of metadata::DeleteTreeSnapshot and metadata::KeepTreeSnapshot.
Task<Result<Changed>> delete_named_snapshot(Client& client, std::string path, std::string name,
                                            bool force = false);
Task<Result<metadata::TreeSnapshot>> keep_named_snapshot(Client& client, std::string path,
                                                         std::string name, WallTime until);

}  // namespace dogfs::nodes
