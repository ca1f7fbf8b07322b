#pragma once
// WritePayload: the new bytes of a WriteInode, wherever they are stored, as data ranges. find()
// makes all checks and writes nothing. Valid inside one log entry.

#include "core/namespace/rules/posix/block_transfer.h"
#include "core/namespace/rules/posix/data_ranges.h"

namespace dogfs::metadata {

class WritePayload {
 public:
  // `operation` has a ContentChange, and outlives the result. `row` and `layout` are those of the
  // file that is written. kInvalid: the ranges do not fit the bytes. Errors of held_upload().
  static Result<WritePayload> find(const Tables& tables, const EntryContext& entry,
                                   const WriteInode& operation, const FileRow& row,
                                   const WriteLayout& layout);

  Obstacle obstacle() const { return obstacle_; }
  // The ranges of the file that are written. A copy's range is cut to the bytes of its source.
  const std::vector<FileRange>& ranges() const { return ranges_; }
  const std::vector<DataRange>& data_ranges() const { return data_ranges_; }

  // Takes over the new bytes: reserves their range of a pack, or ends their upload.
  void take(Tables& tables, BlockTransfer& blocks) const;

 private:
  explicit WritePayload(const ContentChange& change) : change_(change), ranges_(change.ranges) {}

  Result<> find_stored(const Tables& tables, const EntryContext& entry, const WriteInode& operation,
                       const FileRow& row, const WriteLayout& layout);
  Result<> find_copied(const Tables& tables, const EntryContext& entry, const WriteLayout& layout);

  const ContentChange& change_;
  Obstacle obstacle_ = Obstacle::kNone;
  std::vector<FileRange> ranges_;
  std::vector<DataRange> data_ranges_;
  std::vector<FileHandle> holders_;  // for a copy: the rows that have the source's ranges
  std::vector<Extent> uploaded_;
};

}  // namespace dogfs::metadata
