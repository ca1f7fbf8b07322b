#pragma once
// The calls of a client on tree snapshots. To read a snapshot, use Client::at_snapshot() or
// ClientOptions::snapshot. Outcomes and common errors are those of ../client.h; below cluster
// version 18 the calls give kUnsupported, and the list is empty. The client outlives each call.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/error.h"
#include "core/env/task.h"
#include "core/namespace/api/inode.h"
#include "core/namespace/api/snapshots/tree_snapshots.h"
#include "nodes/client/client.h"

namespace dogfs::nodes {

// Takes a snapshot of a directory tree. For administrators. Errors: the operation's, or kUnknown.
Task<Result<metadata::TreeSnapshotCreated>> create_tree_snapshot(
    Client& client, metadata::CreateTreeSnapshot wanted);
// For a snapshot with `unsealed_files`.
std::string missing_records_warning(const metadata::TreeSnapshot& snapshot);
// kPrecondition: a reader holds the snapshot, and `force` is not set.
Task<Result<Changed>> delete_tree_snapshot(Client& client, metadata::SnapshotNumber number,
                                           bool force = false);

// Lists snapshots oldest first, filtered by `name` if given. A user gets the snapshots of the paths
// that the user may see.
Task<Result<std::vector<metadata::TreeSnapshot>>> list_tree_snapshots(Client& client,
                                                                      std::string name = {});
// The bytes in blocks that only one snapshot uses, for each snapshot that has any. The counts
// follow a change after some seconds. For administrators. kUnsupported below cluster version 19;
// kUnavailable if a metadata group does not answer soon.
using ExclusiveSnapshotBytes = std::map<metadata::SnapshotNumber, uint64_t>;
Task<Result<ExclusiveSnapshotBytes>> exclusive_snapshot_bytes(Client& client);
// The snapshot of that name whose directory is `path`, or the nearest above it. kNotFound.
Task<Result<metadata::TreeSnapshot>> find_tree_snapshot(Client& client, std::string path,
                                                        std::string name);

// Gives `found` every path at or below the directory `path` that differs between two snapshots,
// once, parents before their entries. A rename is a removal and an addition. A directory counts as
// changed by its attributes, not by its entries or times. Memory follows the number of changes,
// where a whole tree that came or went counts once. An error of `found` ends the call. It holds
// both snapshots.
using ChangeFound = std::function<Task<Result<void>>(metadata::SnapshotChange)>;
Task<Result<void>> diff_tree_snapshots(Client& client, std::string path,
                                       metadata::SnapshotNumber from, metadata::SnapshotNumber to,
                                       ChangeFound found);

struct SnapshotCopy {
  metadata::SnapshotNumber snapshot = 0;
  std::string from;                               // the path in the snapshot
  std::optional<metadata::FileHandle> file = {};  // replaces `from` for a noncurrent version
  std::string to;
  bool overwrite = true;
  // If absent, the source's attributes are used, without its lock. The mtime is always kept.
  std::optional<metadata::InodeAttributes> attributes = {};
  std::vector<metadata::RestoreEntry> restored = {};  // only for share_from_snapshot()
};
// Copies a file of any type into the live namespace, where it appears whole or not at all. A name
// with hard links gives a file of its own, and a bucket that keeps versions gets a new version. The
// copy shares the blocks. It moves the bytes instead if the target demands a stronger storage
// policy or encryption, or if the caller is a user. `client` is set to no snapshot. Errors of
// Client::copy().
Task<Result<Changed>> copy_from_snapshot(Client& client, SnapshotCopy copy);
// The same, if the blocks can be shared; otherwise returns nothing. `past` is set to the snapshot.
Task<Result<std::optional<Changed>>> share_from_snapshot(Client& client, Client& past,
                                                         SnapshotCopy copy);

// Client::use() at a snapshot: it walks the tree, and does not count noncurrent versions.
Task<Result<UseResult>> usage_by_tree_walk(Client& client, std::string path);

}  // namespace dogfs::nodes
