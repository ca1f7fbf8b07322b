#pragma once
// The steps before a restore from a tree snapshot or a backup changes anything: it plans the
// directories above its target, and takes the snapshot that undoes it. For administrators.

#include <string>
#include <vector>

#include "nodes/client/client.h"
#include "nodes/client/procedures/restoring/restore_report.h"
#include "nodes/client/procedures/restoring/restore_rules.h"

namespace dogfs::procedures {

struct TargetParent {
  std::string path;
  metadata::EntryImage image;  // the parent's attributes, or those to create it with
  bool is_missing = false;
};

// The directories above `rules.to`, from "/" down. `saved` has those above `rules.from`; a restore
// in place gives their images to missing parents. Narrows the mode of `top`, the restored entry, if
// the parents would protect it less than before. kPrecondition: a parent is a file, or the
// target's bucket fails check_stays_private(). A restore to "/" must check each bucket itself.
Task<Result<std::vector<TargetParent>>> plan_parents(nodes::Client& client, RestoreRules rules,
                                                     RestoreReport report,
                                                     std::vector<metadata::EntryImage> saved,
                                                     metadata::EntryImage& top);

// The snapshots `before-mirror-…` of the directory, oldest first.
Task<Result<std::vector<metadata::TreeSnapshot>>> mirror_snapshots(nodes::Client& client,
                                                                   std::string directory);

// Takes a snapshot `before-restore-…` of the directory. If `is_routine`, the name is
// `before-mirror-…`, and the snapshot replaces the earlier snapshots of that name. But after an
// `unfinished` mirror those have the last whole state: they stay, and its own is returned again.
// kUnavailable if the snapshot would lack appended records.
Task<Result<metadata::TreeSnapshot>> save_target(nodes::Client& client, std::string directory,
                                                 bool is_routine,
                                                 std::optional<std::string> unfinished,
                                                 RestoreReport report);

// Creates a snapshot whose name is `wanted.name` and the time. Gives its number, name, path and
// unsealed files.
Task<Result<metadata::TreeSnapshot>> create_dated_snapshot(Env& env, nodes::Client& client,
                                                           metadata::CreateTreeSnapshot wanted);

}  // namespace dogfs::procedures
