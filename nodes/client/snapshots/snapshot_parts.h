#pragma once
// The parts of tree snapshots that are at or below a path, for the checks and lists that are asked
// about that path. Errors of list_tree_snapshots().

#include <string>
#include <vector>

#include "nodes/client/snapshots/tree_snapshots.h"

namespace dogfs::nodes {

struct SnapshotPart {
  metadata::TreeSnapshot snapshot;
  std::string top;  // the deeper of the two paths; the snapshot may lack it
};

// Returns the parts of all snapshots at or below `path`, oldest first.
Task<Result<std::vector<SnapshotPart>>> snapshot_parts(Client& client, std::string path);
// Deletes the snapshot of exactly this directory, and never that of a directory above. kNotFound.
Task<Result<Changed>> delete_named_snapshot(Client& client, std::string path, std::string name);

}  // namespace dogfs::nodes
