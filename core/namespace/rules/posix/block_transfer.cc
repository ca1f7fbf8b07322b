#include "core/namespace/rules/posix/block_transfer.h"

#include "core/base/mutation.h"
#include "core/namespace/rules/blocks/garbage.h"
#include "core/namespace/rules/blocks/known_blocks.h"
#include "core/namespace/rules/blocks/packs.h"

namespace dogfs::metadata {
namespace {

// A block with more referrers is not worth compacting, and is counted by a later write.
constexpr size_t kCountedReferrersMax = 64;

// From here on each referrer says how many bytes it has, so that compaction finds the block.
void count_like_pack(Tables& tables, BlockId id) {
  // Mutant M3400: a block with overwritten bytes never enters the list of sparse blocks.
  if (MUTANT("M3400")) return;
  std::vector<FileHandle> files;
  for (auto file = tables.first_referrer(id, {}); file;
       file = tables.first_referrer(id, InodeId(file->file.value + 1))) {
    // The extents of an upload have their planned lengths, which its publication changes.
    if (files.size() == kCountedReferrersMax || tables.file(*file)->state == FileState::kUpload)
      return;
    files.push_back(*file);
  }
  BlockRow row = *tables.block(id);
  // Other files and versions may have the whole block, so its digest stays until compaction.
  if (!tables.has_admission()) forget_block(tables, row);
  row.pack = true;
  tables.put(id, row);
  for (const FileHandle file : files) note_packed(tables, file, *tables.file(file), id);
}

}  // namespace

void BlockTransfer::add(Shares Block::* side, FileHandle holder, std::span<const Extent> extents) {
  for (const Extent& extent : extents) {
    Share& share = (blocks_[extent.block].*side)[holder];
    share.bytes += extent.length;
    ++share.extents;
  }
}

void BlockTransfer::lends(FileHandle holder, std::span<const Extent> extents) {
  for (const Extent& extent : extents) blocks_[extent.block].lender = holder;
}

void BlockTransfer::add_referrers(Tables& tables, BlockId id, const Block& block, BlockRow row) {
  if (!row.shared) {
    // A lender that had the block, too, may have given it up.
    if (block.lender && block.had.empty())
      tables.put(id, block.lender->file, {.home = block.lender->home});
    row.shared = true;
    tables.put(id, row);
  }
  for (const auto& [holder, share] : block.has) {
    const ReferrerRow referrer{holder.home, row.pack ? share.bytes : 0};
    if (tables.referrer(id, holder.file) != referrer) tables.put(id, holder.file, referrer);
  }
}

void BlockTransfer::settle(Tables& tables, const EntryContext& entry, Waste waste) const {
  for (const auto& [id, block] : blocks_) {
    if (block.had == block.has) continue;
    const BlockRow row = *tables.block(id);
    Share kept;
    bool is_split = false;
    for (const auto& [holder, share] : block.has) {
      kept.extents += share.extents;
      is_split = is_split || share.bytes < row.length;
    }
    // Mutant M500: a block that a write has split is freed, although the file keeps parts of it.
    if (is_split && !row.shared && !block.had.empty() && MUTANT("M500")) kept = {};
    if (!row.shared && !block.had.empty() && kept.extents == 1 && !is_split) continue;
    if (kept.extents > 0) add_referrers(tables, id, block, row);
    for (const auto& [holder, share] : block.had)
      if (kept.extents == 0 || (row.shared && !block.has.contains(holder)))
        release_extents(tables, entry, holder.file, {{.block = id}}, ReferredBlocks({}), waste);
    if (kept.extents > 0 && is_split && !row.pack && !row.append) count_like_pack(tables, id);
  }
}

}  // namespace dogfs::metadata
