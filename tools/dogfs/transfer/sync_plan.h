#pragma once
// plan_sync: what makes one tree like another. Pure: two trees in, lists of what is to be done out.
// Files are the same when size and modification time are; `compare_bytes` leaves that to whoever
// can read them. What is only in the second tree stays, unless `remove` says otherwise.
// Entries of the second tree that are marked as kept stay in any case. Symbolic links are the same
// when their targets are.

#include <cstddef>

#include "tools/dogfs/transfer/tree.h"

namespace dogfs::tool {

struct SyncRules {
  bool compare_bytes = false;
  bool remove = false;
};

// To be done in this order.
struct SyncPlan {
  Tree directories;  // to be made, the upper ones first
  Tree files;        // to be copied
  Tree compared;     // to be copied if their bytes differ; they are as long
  Tree in_the_way;   // a file where a directory is to come, or the other way round: to be removed
  Tree instead;      // for each of these, in that order, what is to come, with all that is in it
  Tree extra;        // to be removed, each with all that is in it
  Tree modes;        // of what is on both sides: to be set, whether its bytes are copied or not
  Tree blocked;      // as in_the_way, when that may not be removed: neither it nor what is below
  size_t same = 0;   // files
  bool operator==(const SyncPlan&) const = default;
};

SyncPlan plan_sync(const Tree& from, const Tree& to, const SyncRules& rules);

// The files that the plan removes from `to`, at any depth. An empty directory counts as a file.
size_t count_removals(const SyncPlan& plan, const Tree& to);

// The same, or one of them as a file system keeps it that counts in larger steps.
bool is_same_time(WallTime a, WallTime b);

}  // namespace dogfs::tool
