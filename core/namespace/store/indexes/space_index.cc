#include "core/namespace/store/indexes/space_index.h"

#include <algorithm>
#include <vector>

#include "core/namespace/store/stored_rows.h"

namespace dogfs::metadata {
namespace {

// Adds one row to the counters, or subtracts it.
void count_row(Counters& counters, const key::Parsed& key, std::string_view value, int sign) {
  if (key.tag == Tag::kDirectory) {
    if (must_decode<DirectoryRow>(value).conversion) count(counters.conversions, sign);
    return peek_packs(value) ? void() : count(counters.directories, sign);
  }
  if (key.tag == Tag::kSession && !key::request_of(key.tail)) {
    return count(counters.sessions, sign);
  }
  if (key.tag == Tag::kFile) {
    const FileState state = peek_file_state(value);
    if (state == FileState::kUpload && !peek_pin(value)) count(counters.uploads, sign);
    if (state == FileState::kPublished && !peek_pack(value)) count(counters.files, sign);
  }
  if (key.tag == Tag::kReferrer) {
    return count(counters.packed_bytes, sign, must_decode<ReferrerRow>(value).bytes);
  }
  if (key.tag == Tag::kKnown) return count(counters.known_blocks, sign);
  if (key.tag == Tag::kOldRow) {
    count(counters.old_rows, sign);
    return count(counters.old_row_bytes, sign, sizeof(key.id) + 1 + key.tail.size() + value.size());
  }
  if (key.tag != Tag::kBlock) return;
  const auto block = must_decode<BlockRow>(value);
  count(counters.garbage_bytes, sign, block.former_bytes());
  if (block.is_garbage()) {
    count(counters.garbage_blocks, sign);
    return count(counters.garbage_bytes, sign, block.placed_bytes());
  }
  count(counters.blocks, sign);
  const bool is_held_whole = block.held_since != 0 && block.snapshot_bytes() == 0;
  count(counters.held_bytes, sign, is_held_whole ? block.length : block.snapshot_bytes());
  count(counters.placed_bytes, sign, block.placed_bytes());
  if (block.converts_to && !block.is_deferred()) {
    count(counters.converting_blocks, sign);
    count(counters.converting_bytes, sign, block.length);
  }
  if (block.pack) count(counters.pack_bytes, sign, block.length);
  if (block.state == BlockState::kSealed) count(counters.block_bytes, sign, block.length);
  if (block.append) {
    if (block.has_log()) count(counters.append_blocks, sign);
    count(counters.former_generations, sign, block.append->former.size());
  }
  if (block.state == BlockState::kSealed && block.stands_in_for)
    count(counters.stand_in_blocks, sign);
  const bool narrow = block.durable_shards() < block.policy.width();
  if (block.state == BlockState::kSealed && narrow) count(counters.blocks_below_full_width, sign);
}

uint64_t placed_among(const std::vector<ShardRow>& shards) {
  return static_cast<uint64_t>(std::ranges::count_if(
      shards, [](const ShardRow& shard) { return static_cast<bool>(shard.node); }));
}

// The metadata do not know the length of an open log, but they know how far files have used it.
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

void count_space_of_row(SpaceCounts& counts, Tag tag, std::string_view value, int sign) {
  if (tag == Tag::kFile) count_space_of_file(counts, value, sign);
  if (tag == Tag::kBlock) count_space_of_block(counts, must_decode<BlockRow>(value), sign);
}

}  // namespace

void SpaceIndex::account(const key::Parsed& parsed, std::string_view value, int sign,
                         const GroupIndex& groups) {
  count(row_bytes_, sign, sizeof(parsed.id) + 1 + parsed.tail.size() + value.size());
  if (!groups.counts_row(parsed)) return;
  count_row(counters_, parsed, value, sign);
  count_space_of_row(counts_, parsed.tag, value, sign);
}

Counters SpaceIndex::recount_counters(const BTreeView& rows, const GroupIndex& groups) {
  Counters counters;
  for (auto at = rows.seek(""); at.valid(); at.next()) {
    const auto parsed = must_parse(at.key());
    if (groups.counts_row(parsed)) count_row(counters, parsed, at.value(), 1);
  }
  return counters;
}

SpaceCounts SpaceIndex::recount_space(const BTreeView& rows, const GroupIndex& groups) {
  SpaceCounts sums;
  for (auto at = rows.seek(""); at.valid(); at.next())
    if (const auto parsed = must_parse(at.key()); groups.counts_row(parsed))
      count_space_of_row(sums, parsed.tag, at.value(), 1);
  return sums;
}

void SpaceIndex::rebuild(const BTreeView& rows, const GroupIndex& groups) {
  if (groups.partitioned()) counters_ = recount_counters(rows, groups);
  counts_ = recount_space(rows, groups);
}

}  // namespace dogfs::metadata
