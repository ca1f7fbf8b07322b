#include "core/namespace/store/snapshots/snapshot_index.h"

#include "core/namespace/store/groups/holding_groups.h"
#include "core/namespace/store/snapshots/old_rows.h"
#include "core/namespace/store/stored_rows.h"

namespace dogfs::metadata {

void SnapshotIndex::account(const key::Parsed& parsed, std::string_view value, int sign) {
  if (parsed.tag == Tag::kDentry && !peek_directory_name(value)) {
    const InodeId directory(parsed.id);
    const DentryRow entry = must_decode_dentry(value, directory);
    if (entry.home == directory) return;
    keep_in(moved_files, sign, {entry.id, directory});
  } else if (parsed.tag == Tag::kBlock) {
    account_block(BlockId(parsed.id), value, sign);
  } else if (parsed.tag == Tag::kFile && is_in_snapshots(Tag::kFile, value) &&
             !peek_only_inline(value)) {
    account_spans(file_in(parsed), must_decode<FileRow>(value), sign);
  } else if (parsed.tag == Tag::kTreeSnapshot) {
    const SnapshotNumber number = key::id_of(parsed.tail);
    if (sign < 0) return void(records.erase(number));
    auto record = must_decode<TreeSnapshot>(value);
    if (number == 0)
      highest = record.number;
    else
      records[number] = std::move(record);
  } else if (parsed.tag == Tag::kOldRow && !value.empty() &&
             key::tag_of(parsed.tail) == Tag::kFile) {
    account_old_file(parsed, value, sign);
  }
}

void SnapshotIndex::account_block(BlockId block, std::string_view value, int sign) {
  // A group that has yet to begin the snapshot could still give the new block to one of its files.
  if (is_steady && sign > 0 && must_decode<BlockRow>(value).born_after == highest)
    is_steady = false;
  if (!peek_held(value) && !peek_pack_block(value) && !peek_recoding(value)) return;
  const auto row = must_decode<BlockRow>(value);
  if (row.is_garbage()) return;
  if (row.held_since != 0) keep_in(held_blocks, sign, block);
  if (row.held_since != 0 || row.snapshots.wait || (row.pack && row.state == BlockState::kSealed))
    keep_in(counted_blocks, sign, block);
  if (row.is_postponed()) {
    PostponedBlocks& marks = postponed[row.snapshots.postponed_by];
    keep_in(marks.blocks, sign, block);
    count(marks.bytes, sign, row.length);
    if (marks.blocks.empty()) postponed.erase(row.snapshots.postponed_by);
  }
  if (row.snapshot_bytes() == 0) return;
  for (const auto& [snapshot, bytes] : row.snapshots.exclusive) {
    count(exclusive_bytes[snapshot], sign, bytes);
    if (exclusive_bytes[snapshot] == 0) exclusive_bytes.erase(snapshot);
  }
}

void SnapshotIndex::account_old_file(const key::Parsed& parsed, std::string_view value, int sign) {
  const OldKey old = *key::old_key_in(parsed.tail);
  const FileHandle file = file_in(must_parse(old.key));
  const auto row = must_decode<FileRow>(must_decode<OldRow>(value).value);
  if (row.extents.empty() && !row.content.empty()) count(inline_old_rows, sign);
  account_spans(file, row, sign);
  for (const Extent& extent : row.extents) {
    if (extent.length == 0) continue;
    const auto at =
        old_extents
            .try_emplace({extent.block, file.file, file.home, extent.block_offset, extent.length})
            .first;
    std::erase(at->second, old.number);
    if (sign > 0) at->second.push_back(old.number);
    if (at->second.empty()) old_extents.erase(at);
  }
}

void SnapshotIndex::account_spans(FileHandle parent, const FileRow& row, int sign) {
  for (const FileHandle span : row.spans()) keep_in(span_parents, sign, {span, parent});
}

}  // namespace dogfs::metadata
