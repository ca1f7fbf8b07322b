#include "core/namespace/recovery/reconcile_blocks.h"

#include <algorithm>

namespace dogfs::metadata {
namespace {

// The files that use a block, with the bytes that each uses.
struct BlockUsers {
  std::map<FileHandle, uint64_t> bytes;
  uint32_t extents = 0;
};

// A garbage row does not record whether the block was sealed; enough checksummed shards prove it.
bool was_sealed(const BlockRow& block) {
  const size_t needed =
      block.has_log() ? append_seal_quorum(block.shards.size()) : block.policy.min_shards();
  return block.state == BlockState::kGarbage && block.length > 0 &&
         block.durable_shards() + block.lost_shards() >= needed;
}

bool has_extent(const BlockRow& block, FileHandle file, const FileRow& row, const Extent& extent) {
  if (block.unsealed()) {
    if (row.state == FileState::kUpload) return false;
    if (block.pack && extent.length > 0) return true;
    return &extent == &row.extents.back() && extent.length == 0 && block.append->file == file &&
           block.append->ordinal == row.appends;
  }
  if (row.pack) return false;
  if (block.state == BlockState::kOpen) return row.state != FileState::kPublished;
  return (block.state == BlockState::kSealed || was_sealed(block)) && extent.length > 0 &&
         (row.state == FileState::kUpload || extent.block_offset + extent.length <= block.length);
}

std::map<BlockId, BlockUsers> users_of_blocks(UnreconciledRows& rows) {
  std::map<BlockId, BlockUsers> users;
  for (const auto& [file, row] : rows.tree.files) {
    for (const Extent& extent : row.extents) {
      BlockRow& block = rows.blocks.at(extent.block);
      users[extent.block].bytes[file] += block.pack ? extent.length : 0;
      ++users[extent.block].extents;
      if (!block.pack || !block.unsealed() || extent.length == 0) continue;
      // A file refers only to acknowledged appends, so the block's logs must have these bytes.
      block.append->claimed = std::max(block.append->claimed, extent.block_offset + extent.length);
      block.append->begun = true;
    }
  }
  return users;
}

void rebuild_known_blocks(UnreconciledRows& rows) {
  std::set<BlockId> known;
  std::erase_if(rows.others, [&](const auto& row) {
    const key::Parsed key = *key::parse(row.first);
    if (key.tag != Tag::kKnown) return false;
    const auto block = rows.blocks.find(decode<KnownRow>(row.second)->block);
    const bool agrees = block != rows.blocks.end() && block->second.known_in == InodeId(key.id) &&
                        block->second.digest == key::digest_of(key.tail);
    if (agrees) known.insert(block->first);
    return !agrees;
  });
  for (auto& [id, block] : rows.blocks)
    if (!known.contains(id)) block.known_in = {};
}

}  // namespace

bool truncate_to_intact_blocks(const UnreconciledRows& rows, FileHandle file, FileRow& row) {
  const auto broken = std::ranges::find_if(row.extents, [&](const Extent& extent) {
    const auto block = rows.blocks.find(extent.block);
    return block == rows.blocks.end() || !has_extent(block->second, file, row, extent);
  });
  if (broken == row.extents.end()) return false;
  row.extents.erase(broken, row.extents.end());
  ++row.cuts;
  return true;
}

uint64_t reconcile_blocks(UnreconciledRows& rows) {
  const std::map<BlockId, BlockUsers> users = users_of_blocks(rows);
  for (const auto& [id, used] : users) {
    BlockRow& block = rows.blocks.at(id);
    if (block.is_garbage()) {
      block.state = BlockState::kSealed;
      rows.others.erase(key::outbox(slot_of(id), OutboxKind::kGarbage, id.value));
    }
    block.held_since = 0;
    block.shared = block.shared || used.extents > 1;
    if (!block.shared) continue;
    for (const auto& [file, bytes] : used.bytes)
      rows.others[key::referrer(id, file.file)] = encode(ReferrerRow{file.home, bytes});
  }
  for (auto& [id, block] : rows.blocks) {
    block.born_after = 0;  // the old rows of a lost snapshot may name the block
    if (block.state != BlockState::kSealed || users.contains(id) || !rows.in_snapshots.contains(id))
      continue;
    block.held_since = 1;
    block.shared = true;
    block.known_in = {};
  }
  const uint64_t forgotten = std::erase_if(rows.blocks, [&](const auto& block) {
    return !block.second.is_garbage() && block.second.held_since == 0 &&
           !users.contains(block.first);
  });
  rebuild_known_blocks(rows);
  return forgotten;
}

}  // namespace dogfs::metadata
