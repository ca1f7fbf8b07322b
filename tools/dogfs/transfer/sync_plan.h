#pragma once
// plan_sync: computes the steps that make the second of two trees equal to the first. Pure. Files
// are the same when size and modification time are; `compare_bytes` leaves that to the caller.
// Entries that only the second tree has stay, unless `remove` says otherwise. Entries of the second
// tree that are marked as kept stay in any case. Symbolic links are the same when their targets
// are.

#include <cstddef>

#include "tools/dogfs/transfer/tree.h"

namespace dogfs::tool {

struct SyncRules {
  bool compare_bytes = false;
  bool remove = false;
};

// The steps of a sync, to be performed in the order of these members.
struct SyncPlan {
  Tree directories;  // to be created, parents first
  Tree files;        // to be copied
  Tree compared;     // files of equal size, to be copied if their bytes differ
  Tree conflicting;  // to be removed: files that become directories, and vice versa
  Tree instead;      // the replacement of each entry of `conflicting`, in order, with its subtree
  Tree extra;        // to be removed, each with all that is in it
  Tree modes;        // entries on both sides whose mode is to be set, whether copied or not
  Tree blocked;      // type conflicts whose target may not be removed; skipped with their subtrees
  size_t same = 0;   // the number of unchanged files
  bool operator==(const SyncPlan&) const = default;
};

SyncPlan plan_sync(const Tree& from, const Tree& to, const SyncRules& rules);

// The files that the plan removes from `to`, at any depth. An empty directory counts as a file.
size_t count_removals(const SyncPlan& plan, const Tree& to);

// Whether two times are equal, or differ only by a file system's coarser resolution.
bool is_same_time(WallTime a, WallTime b);

}  // namespace dogfs::tool
