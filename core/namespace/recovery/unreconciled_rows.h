#pragma once
// UnreconciledRows: the rows of groups that stopped at different moments, as those of one
// namespace. They may contradict each other, wherever one group has lost its part of a transaction.
// A plain value.

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/namespace/partition/split.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

struct UnreconciledRows {
  using Name = std::pair<InodeId, std::string>;  // a directory, and a name in it
  struct Tree {
    std::map<InodeId, DirectoryRow> directories;
    std::map<Name, DentryRow> names;
    std::map<FileHandle, FileRow> files;
  };

  Tree tree;    // the rows from the groups that own them
  Tree copies;  // other groups' copies; used only to complete `tree`
  std::map<BlockId, BlockRow> blocks;
  std::map<std::string, std::string> others;  // all further rows of the namespace, by key
  Stripes stripes;
  std::set<BlockId> in_snapshots;  // a tree snapshot may need these blocks
};

// A group that missed a split still claims the slots of the new group. This leaves them to the new
// group. kPrecondition: no group has some slot.
Result<std::vector<SlotRange>> slots_in_force(const std::vector<const Tables*>& groups);

// `groups` are sorted, and own `slots`. Leaves out referrers, and each group's local state:
// settings, sessions, locks and decisions.
UnreconciledRows gather_rows(const std::vector<const Tables*>& groups,
                             const std::vector<SlotRange>& slots);

// The returned tables have no usage totals until the caller runs finish_restore().
Tables tables_of(const UnreconciledRows& rows, const SettingsRow& settings);

}  // namespace dogfs::metadata
