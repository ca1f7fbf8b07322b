#pragma once
// InlineRecall: moves the bytes of small files from blocks back into their inodes. The leader reads
// the bytes and puts them into the log entry. Lives for one log entry.

#include <cstdint>
#include <map>
#include <span>
#include <string_view>
#include <tuple>
#include <vector>

#include "core/namespace/api/locations.h"
#include "core/namespace/api/recalled_range.h"
#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/schema.h"

namespace dogfs::metadata {

class Tables;

class InlineRecall {
 public:
  // `read` has the bytes that the leader read from the blocks, and must outlive this object.
  explicit InlineRecall(std::span<const RecalledRange> read);

  // Makes the row of a small, sealed file inline, and leaves any other row as it is. Zeros stand in
  // for bytes that were not read.
  void make_inline(const Tables& tables, FileRow& row);
  // Whether all needed bytes were supplied. If not, store no row: the leader must read ranges().
  bool is_complete() const { return is_complete_; }
  const std::vector<RecalledRange>& ranges() const { return ranges_; }

 private:
  std::map<std::tuple<BlockId, uint64_t, uint64_t>, std::string_view> read_;
  std::vector<RecalledRange> ranges_;
  uint64_t bytes_ = 0;
  bool is_complete_ = true;
};

// Stores the row if make_inline() has changed it, and releases the blocks that the file had.
void store_recalled(Tables& tables, const EntryContext& entry, FileHandle file, const FileRow& row);

// The locations of the ranges to read, without those of deleted blocks. See block_lookups.cc.
std::vector<LocatedBlock> locate_recalled(const Tables& tables,
                                          std::span<const RecalledRange> ranges);

}  // namespace dogfs::metadata
