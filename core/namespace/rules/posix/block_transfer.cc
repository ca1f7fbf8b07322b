#include "core/namespace/rules/posix/block_transfer.h"

#include <algorithm>

#include "core/base/digest.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/rules/blocks/garbage.h"
#include "core/namespace/rules/rewriting/moves.h"

namespace dogfs::metadata {

void BlockTransfer::add(BlockReferences Block::* side, FileHandle holder,
                        std::span<const Extent> extents) {
  for (const Extent& extent : extents) {
    BlockReference& share = (blocks_[extent.block].*side)[holder];
    share.bytes += extent.length;
    ++share.extents;
    share.ranges +=
        static_cast<uint32_t>(Digest().add(extent.block_offset).add(extent.length).value());
  }
}

void BlockTransfer::lends(FileHandle holder, std::span<const Extent> extents) {
  for (const Extent& extent : extents) blocks_[extent.block].lender = holder;
}

// Also compares ranges, as equal sizes at other offsets invalidate the stored range fingerprint.
bool BlockTransfer::is_unchanged(const Tables& tables, const Block& block) {
  const bool has_ranges = tables.settings().settings.cluster_version >= kAgingVersion;
  return std::ranges::equal(block.had, block.has, [&](const auto& before, const auto& after) {
    const BlockReference& was = before.second;
    const BlockReference& now = after.second;
    return before.first == after.first && was.bytes == now.bytes && was.extents == now.extents &&
           (!has_ranges || was.ranges == now.ranges);
  });
}

void BlockTransfer::add_referrers(Tables& tables, BlockId id, const Block& block, BlockRow row) {
  if (!row.shared) {
    // The source of a copy may have dropped the block in this same entry.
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
    if (is_unchanged(tables, block)) continue;
    const BlockRow row = *tables.block(id);
    BlockReference kept;
    bool is_split = false;
    for (const auto& [holder, share] : block.has) {
      kept.extents += share.extents;
      is_split = is_split || share.bytes < row.length;
    }
    // A block that moves whole needs no back-reference, unless a snapshot copy must find its owner.
    if (!row.shared && !block.had.empty() && kept.extents == 1 && !is_split &&
        !tables.local().snapshots().any())
      continue;
    if (kept.extents > 0) add_referrers(tables, id, block, row);
    for (const auto& [holder, share] : block.had)
      if (kept.extents == 0 || (row.shared && !block.has.contains(holder)))
        release_extents(tables, entry, holder.file, {{.block = id}}, ReferredBlocks({}), waste);
    if (kept.extents == 0 || !is_split || row.pack) continue;
    if (row.append || !count_live_bytes(tables, id, {}))
      note_truncated_block(tables, id, block.has.begin()->first);
  }
}

}  // namespace dogfs::metadata
