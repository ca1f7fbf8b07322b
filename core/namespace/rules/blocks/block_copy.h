#pragma once
// BlockCopy: gives a new file the blocks of another, inside one log entry of Copy or CopyObject.
//
// A copy of many blocks takes several entries. Each makes all checks of the copy, and adds the next
// blocks to an upload, which no reader sees and which ends with its lease. The entry that adds the
// last blocks links the file, with everything else as the source has it at that moment. An upload
// counts only while its extents are the first extents of the source. Otherwise the copy begins
// again. So the result is always that of a copy by one entry.

#include <cstddef>
#include <optional>
#include <span>
#include <string_view>

#include "core/namespace/api/commands.h"
#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// Fails with kTooLarge if `blocks` is more than one log entry may share.
Result<> check_shared_at_once(size_t blocks);

class BlockCopy {
 public:
  // Writes nothing. The arguments must outlive the copy.
  BlockCopy(Tables& tables, const EntryContext& entry, FileHandle source, const FileRow& row,
            const std::optional<CopySteps>& steps);

  // Whether this entry can share all blocks that are left.
  bool is_last_step() const { return end_ == row_.extents.size(); }

  // Shares the next blocks with an upload for the name `name` in `home`; call it unless
  // is_last_step(). Answers UploadStarted, or kUnavailable if there are too many uploads.
  Response take_step(InodeId home, std::string_view name);
  struct Copied {
    FileHandle file;
    FileRow row;  // the source's row without its history; the caller stores it
  };
  // Shares the remaining blocks and returns the new file; call it if is_last_step().
  Copied finish(InodeId home, std::string_view name);

  // The extents that this step shares; none if they exceed limits::kSharedPerEntry.
  std::span<const Extent> extents() const {
    if (end_ - begin_ > limits::kSharedPerEntry) return {};
    return std::span(row_.extents).subspan(begin_, end_ - begin_);
  }

 private:
  FileHandle share(InodeId home, std::string_view name, const FileRow& copy);

  Tables& tables_;
  const EntryContext& entry_;
  const FileHandle source_;
  const FileRow& row_;
  std::optional<FileHandle> upload_;    // holds the extents that earlier steps copied
  std::optional<FileHandle> outdated_;  // an upload to discard, because the source has changed
  size_t begin_ = 0;                    // this entry shares the extents from begin_ to end_
  size_t end_ = 0;
};

}  // namespace dogfs::metadata
