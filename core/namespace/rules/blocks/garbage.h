#pragma once
// Garbage collection. Removal has three steps, each in its own log entries, so that no entry takes
// long and chunk servers delete only on a committed order:
//
//   1. the name is removed atomically (drop_file, drop_tree); RemoveStep then frees large files and
//      trees in batches;
//   2. blocks are garbage until their grace period is over (OrderDeletion);
//   3. a block's row is erased when every server has deleted its shard (AckDeleted).

#include <map>
#include <optional>
#include <vector>

#include "core/namespace/api/commands.h"
#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// Drops a file that lost its last link, or an abandoned upload. `slot` is where the entry is
// applied; a file in another slot, or with many blocks, is left to RemoveStep. Pass kUnread only if
// the writer itself gave up, because an unresponsive writer may still be writing. A pinned file
// (tree/pins.h) is dropped again when a pin ends.
void drop_file(Tables& tables, const EntryContext& entry, Slot slot, FileHandle file,
               Waste waste = Waste::kRemoved);

// Stores the file's row as dropped, so that RemoveStep frees its blocks later.
void leave_to_steps(Tables& tables, const EntryContext& entry, Slot slot, FileHandle file,
                    FileRow row, Waste waste);

// Drops an unlinked directory and its whole subtree.
void drop_tree(Tables& tables, const EntryContext& entry, Slot slot, InodeId directory);

// Adds `file` as a referrer of the block. `first` is a file that already refers to it.
void share_block(Tables& tables, BlockId block, FileHandle first, FileHandle file);

// How often a file refers to each block.
class ReferredBlocks {
 public:
  explicit ReferredBlocks(const std::vector<Extent>& extents) {
    for (const Extent& extent : extents) ++times_[extent.block];
  }
  bool contains(BlockId block) const { return times_.contains(block); }
  void take_away(BlockId block) {
    if (--times_.at(block) == 0) times_.erase(block);
  }

 private:
  std::map<BlockId, size_t> times_;
};

// Releases the file's references to the blocks of `dropped`, except blocks in `kept`. A block left
// without references becomes garbage, with the reason `waste` unless its row has a better reason.
void release_extents(Tables& tables, const EntryContext& entry, InodeId file,
                     const std::vector<Extent>& dropped, const ReferredBlocks& kept, Waste waste);

// Marks a block as garbage. No file and no tree snapshot may still use it.
void make_garbage(Tables& tables, const EntryContext& entry, BlockId id, BlockRow block,
                  Waste waste);

// The cluster's monotonic seconds, for timestamping garbage; absent before kWasteVersion.
std::optional<uint64_t> garbage_clock(const Tables& tables);

// Abandons the block's pending conversion, whose target generation becomes obsolete.
void give_up_next(const Tables& tables, AppendRow& append);

Response apply(Tables& tables, const EntryContext& entry, const RemoveStep& operation);
Response apply(Tables& tables, const EntryContext& entry, const OrderDeletion& operation);
Response apply(Tables& tables, const EntryContext& entry, const AckDeleted& operation);

}  // namespace dogfs::metadata
