// The part of Tables that keeps the sums for the ledger of space.

#include <algorithm>

#include "core/base/mutation.h"
#include "core/namespace/store/stored_rows.h"
#include "core/namespace/store/tables.h"
#include "core/namespace/store/trash_names.h"

namespace dogfs::metadata {
namespace {

uint64_t placed_among(const std::vector<ShardRow>& shards) {
  return static_cast<uint64_t>(std::ranges::count_if(
      shards, [](const ShardRow& shard) { return static_cast<bool>(shard.node); }));
}

// The metadata do not know the length of an open log, but they know how far files have claimed it.
void count_space_of_block(SpaceCounts& counts, const BlockRow& block, int sign) {
  if (block.is_garbage()) return;
  if (block.state == BlockState::kOpen) return count(counts.allocated_bytes, sign, block.length);
  const uint64_t length = block.unsealed() && block.append ? block.append->claimed : block.length;
  const uint64_t shards = block.unsealed() ? placed_among(block.shards) : block.durable_shards();
  const uint64_t k = block.policy.data_shards();
  count(counts.data_bytes, sign, length);
  count(counts.shard_bytes, sign, (length + k - 1) / k * shards);
  if (block.pack && block.append && block.append->ordinal > 0)
    count(counts.pack_log_bytes, sign, block.has_log() ? length * shards : block.former_bytes());
}

void count_space_of_file(SpaceCounts& counts, std::string_view value, int sign) {
  const FileState state = peek_file_state(value);
  if (state != FileState::kUpload && state != FileState::kDropped) return;
  const auto file = must_decode<FileRow>(value);
  const bool is_written = state == FileState::kUpload && !file.holds;
  for (const Extent& extent : file.extents)
    count(is_written ? counts.upload_bytes : counts.removed_bytes, sign, extent.length);
}

}  // namespace

void Tables::count_space(SpaceCounts& counts, Tag tag, std::string_view value, int sign) {
  if (tag == Tag::kFile) count_space_of_file(counts, value, sign);
  if (tag == Tag::kBlock) count_space_of_block(counts, must_decode<BlockRow>(value), sign);
}

uint64_t Tables::count_space_of_name(FileHandle file, const FileRow& row, int sign,
                                     std::optional<bool> version) {
  const uint64_t length = row.length();
  count(space_.named_bytes, sign, length);
  std::multiset<FileHandle>& growing = space_.growing_versions;
  if (!version) return growing.contains(file) ? length : 0;
  if (!*version) return 0;
  if (sign > 0 && row.unsealed()) growing.insert(file);
  if (sign < 0 && growing.contains(file)) growing.erase(growing.find(file));
  return length;
}

SpaceCounts Tables::space() const {
  const auto trash_name = rows_.find(key::dentry(kRootDirectory, kTrashName));
  const Use trash =
      trash_name ? own_use(must_decode_dentry(*trash_name, kRootDirectory).id) : Use();
  const Use all = own_use(kRootDirectory);
  SpaceCounts counts = space_.counts;
  // Mutant M4204: noncurrent versions count as live data.
  if (!MUTANT("M4204")) counts.version_bytes = all.version_bytes - trash.version_bytes;
  counts.trash_bytes = trash.bytes;
  counts.dead_bytes = rewrites().dead_bytes();
  counts.snapshot_bytes = counters_.held_bytes;
  counts.removed_bytes += space_.named_bytes - all.bytes;
  return counts;
}

uint64_t Tables::estimated_pack_log_bytes() const {
  return local().space_.counts.pack_log_bytes * (kSlots / local().group_.slots.size());
}

// The sums of the directories must be right.
Tables::SpaceSums Tables::scan_space() const {
  SpaceSums sums;
  for (auto at = rows_.seek(""); at.valid(); at.next())
    if (const auto parsed = must_parse(at.key()); counts_row(parsed))
      count_space(sums.counts, parsed.tag, at.value(), 1);
  for (const auto& [id, directory] : directories_) {
    if (directory.holds_parts) sums.counts.part_bytes += directory.below.bytes;
    if (!directories_.contains(directory.parent)) sums.named_bytes += directory.below.bytes;
  }
  return sums;
}

bool Tables::space_adds_up() const {
  const SpaceSums scanned = scan_space();
  return scanned.counts == space_.counts && scanned.named_bytes == space_.named_bytes;
}

}  // namespace dogfs::metadata
