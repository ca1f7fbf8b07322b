#pragma once
// Makes a file or a tree equal to its state in a tree snapshot. For administrators. Each name
// changes by itself, so a restore may be cut off anywhere; the next restore does the rest. It holds
// two pages of names for each level, and a path for each file with hard links.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "nodes/client/client.h"

namespace dogfs::procedures {

struct SnapshotRestore {
  enum class Step : uint8_t { kRestored, kRemoved };

  metadata::TreeSnapshot snapshot;
  std::string path;  // at or below that of the snapshot
  std::string to;
  bool removes = true;       // names that the snapshot lacks
  bool saves_target = true;  // in a snapshot, which is deleted again if nothing had to change
  bool dry_run = false;
  std::function<void(Step, const std::string& path)> on_step = [](Step, const std::string&) {};
  std::function<void(const Error&)> on_failure = [](const Error&) {};
};

struct SnapshotRestored {
  uint64_t files = 0;  // that were restored
  uint64_t bytes = 0;
  uint64_t directories = 0;
  uint64_t removed = 0;  // a tree counts once
  uint64_t unchanged = 0;
  uint64_t separated_links = 0;  // hard links that the target refused, and that became copies
  uint64_t failures = 0;
  std::optional<Error> failure;                 // the first
  std::optional<metadata::TreeSnapshot> saved;  // has the number, the name and the path
};

// An error means that no file was changed: kNotFound, kInvalid, or the target could not be saved.
// Later failures are in the result. The restore goes on after them, unless the cluster is down.
Task<Result<SnapshotRestored>> restore_tree_snapshot(Env& env, nodes::Client& client,
                                                     SnapshotRestore request);

// Creates a snapshot whose name is `wanted.name` and the time. Gives its number, name and path.
Task<Result<metadata::TreeSnapshot>> create_dated_snapshot(Env& env, nodes::Client& client,
                                                           metadata::CreateTreeSnapshot wanted);

}  // namespace dogfs::procedures
