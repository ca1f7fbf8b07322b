#pragma once
// BlockTransfer: records which rows refer to which blocks before and after a log entry, and then
// updates the referrer rows. A block that moves whole to another file needs no referrer row. A
// block that is split is counted like a block of a pack. A block without references becomes
// garbage.

#include <map>
#include <span>

#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

class BlockTransfer {
 public:
  void note_previous_extents(FileHandle holder, std::span<const Extent> extents) {
    add(&Block::had, holder, extents);
  }
  void has(FileHandle holder, std::span<const Extent> extents) {
    add(&Block::has, holder, extents);
  }
  // Records that `holder` keeps these extents, and that other rows may come to share their blocks.
  void lends(FileHandle holder, std::span<const Extent> extents);

  // Updates the referrer rows and releases unused blocks. Call it after all file rows are written.
  void settle(Tables& tables, const EntryContext& entry, Waste waste) const;

 private:
  struct BlockReference {
    uint64_t bytes = 0;
    uint32_t extents = 0;
    uint32_t ranges = 0;  // a fingerprint of the extents' places in the block
  };
  using BlockReferences = std::map<FileHandle, BlockReference>;
  struct Block {
    BlockReferences had;
    BlockReferences has;
    std::optional<FileHandle> lender;
  };

  void add(BlockReferences Block::* side, FileHandle holder, std::span<const Extent> extents);
  static bool is_unchanged(const Tables& tables, const Block& block);
  static void add_referrers(Tables& tables, BlockId id, const Block& block, BlockRow row);

  std::map<BlockId, Block> blocks_;
};

}  // namespace dogfs::metadata
