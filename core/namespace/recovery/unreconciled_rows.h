#pragma once
// UnreconciledRows: the merged rows of metadata groups that stopped at different moments. The rows
// may contradict each other wherever a group has lost its part of a transaction. A plain value.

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

  Tree tree;    // the rows from the metadata groups that own them
  Tree copies;  // other metadata groups' copies; used only to complete `tree`
  std::map<BlockId, BlockRow> blocks;
  std::map<std::string, std::string> others;  // all further rows of the namespace, by key
  Stripes stripes;
  std::set<BlockId> in_snapshots;  // a tree snapshot may need these blocks
};

// Returns the slot range of each metadata group. Where a group missed its own split and ranges
// overlap, the new group wins. kPrecondition: some slot belongs to no group.
Result<std::vector<SlotRange>> slots_in_force(const std::vector<const Tables*>& groups);

// Merges the rows of the sorted `groups`, which own `slots`. Leaves out the back-references of
// blocks, and each metadata group's settings, sessions, locks and commit records.
UnreconciledRows gather_rows(const std::vector<const Tables*>& groups,
                             const std::vector<SlotRange>& slots);

// The returned tables have no usage totals until the caller runs finish_restore().
Tables tables_of(const UnreconciledRows& rows, const SettingsRow& settings);

}  // namespace dogfs::metadata
