#include "core/namespace/store/snapshots/snapshot_index.h"

#include "core/namespace/store/snapshots/old_rows.h"
#include "core/namespace/store/stored_rows.h"

namespace dogfs::metadata {

void SnapshotIndex::account(const key::Parsed& parsed, std::string_view value, int sign) {
  if (parsed.tag == Tag::kDentry && !peek_directory_name(value)) {
    const InodeId directory(parsed.id);
    const DentryRow entry = must_decode_dentry(value, directory);
    if (entry.home == directory) return;
    keep_in(moved_files, sign, {entry.id, directory});
  } else if (parsed.tag == Tag::kBlock && peek_held(value)) {
    keep_in(held_blocks, sign, BlockId(parsed.id));
  } else if (parsed.tag == Tag::kTreeSnapshot) {
    const SnapshotNumber number = key::id_of(parsed.tail);
    if (sign < 0) return void(records.erase(number));
    auto record = must_decode<TreeSnapshot>(value);
    if (number == 0)
      highest = record.number;
    else
      records[number] = std::move(record);
  } else if (parsed.tag == Tag::kOldRow) {
    for (const BlockId block : blocks_of_old_row(parsed, value)) {
      uint32_t& extents = named_blocks[block];
      extents += sign;
      if (extents == 0) named_blocks.erase(block);
    }
  }
}

}  // namespace dogfs::metadata
