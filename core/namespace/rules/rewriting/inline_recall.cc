#include "core/namespace/rules/rewriting/inline_recall.h"

#include "core/base/limits.h"
#include "core/namespace/rules/blocks/garbage.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

InlineRecall::InlineRecall(std::span<const RecalledRange> read) {
  for (const RecalledRange& range : read)
    read_[{range.block, range.offset, range.bytes.size()}] = range.bytes;
}

void InlineRecall::make_inline(const Tables& tables, FileRow& row) {
  if (row.length() > tables.settings().inline_bytes_accepted() ||
      bytes_ + row.stored_length() > limits::kInlineBytesMax ||
      ranges_.size() + row.extents.size() > kRecalledRangesMax)
    return;
  bytes_ += row.stored_length();
  for (const Extent& extent : row.extents) {
    ranges_.push_back({extent.block, extent.block_offset, extent.length});
    if (const auto read = read_.find({extent.block, extent.block_offset, extent.length});
        read != read_.end()) {
      row.content += read->second;
    } else {
      row.content.append(extent.length, '\0');
      is_complete_ = false;
    }
  }
  row.extents.clear();
}

void store_recalled(Tables& tables, const EntryContext& entry, FileHandle file,
                    const FileRow& row) {
  const std::vector<Extent> before = tables.file(file)->extents;
  if (before == row.extents) return;
  tables.put(file, row);
  release_extents(tables, entry, file.file, before, ReferredBlocks({}), Waste::kMoved);
}

}  // namespace dogfs::metadata
