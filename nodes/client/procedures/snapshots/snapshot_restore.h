#pragma once
// Makes a file or a tree equal to its state in a tree snapshot. For administrators. Each name
// changes by itself, so a restore may be cut off anywhere; the next restore does the rest. It holds
// two pages of names for each level, and a path for each file with hard links.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "nodes/client/client.h"
#include "nodes/client/procedures/restoring/restore_report.h"

namespace dogfs::procedures {

struct SnapshotRestore {
  enum class Step : uint8_t { kRestored, kRemoved };

  metadata::TreeSnapshot snapshot;
  std::string path;  // the snapshot's directory, or a path in it
  std::string to;
  bool removes = true;       // removes the names that the snapshot lacks
  bool saves_target = true;  // takes a snapshot first, and keeps it if anything changes
  bool dry_run = false;
  std::function<void(Step, const std::string& path)> on_step = [](Step, const std::string&) {};
  std::function<void(const Error&)> on_failure = [](const Error&) {};
  bool settings = false;      // existing directories also get their old settings
  bool users = false;         // also users, access keys and policies; only to undo a restore
  bool allow_public = false;  // private files may go into a public bucket
  RestoreReport report = {};
};

struct SnapshotRestored {
  uint64_t files = 0;  // the number of files that were restored
  uint64_t bytes = 0;
  uint64_t directories = 0;
  uint64_t removed = 0;  // removed names; a whole tree counts as one
  uint64_t unchanged = 0;
  uint64_t separated_links = 0;  // hard links that the target refused, and that became copies
  uint64_t failures = 0;
  std::optional<Error> failure;  // the error of the first failure
  // The snapshot that undoes this restore. Only its number, name and path are set.
  std::optional<metadata::TreeSnapshot> saved;
};

// An error means that no file was changed: kNotFound, kInvalid, kPrecondition, or the target could
// not be saved.
// Later failures are in the result. The restore goes on after them, unless the cluster is down.
Task<Result<SnapshotRestored>> restore_tree_snapshot(Env& env, nodes::Client& client,
                                                     SnapshotRestore request);

}  // namespace dogfs::procedures
