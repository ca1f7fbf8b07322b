#pragma once
// BlockCopy: gives a new file the blocks of another, inside one log entry of Copy or CopyObject.
//
// A copy of many blocks takes several entries. Each makes all checks of the copy, and adds the next
// blocks to an upload, which no reader sees and which ends with its lease. The entry that adds the
// last blocks links the file, with everything else as the source has it at that moment. So the
// result is always that of a copy by one entry.
//
// Writers and the rewriter may change the source between two steps. Each step therefore compares
// the upload with the source: it releases the extents that the source has lost, and then shares
// those that the upload lacks. The copy begins again only if the upload is of little use.

#include <cstddef>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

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
  bool is_last_step() const { return is_last_step_; }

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
    if (shared_.size() > limits::kSharedPerEntry) return {};
    return shared_;
  }

 private:
  FileHandle share(InodeId home, std::string_view name, const FileRow& copy);

  Tables& tables_;
  const EntryContext& entry_;
  const FileHandle source_;
  const FileRow& row_;
  std::optional<FileHandle> upload_;    // holds the extents that earlier steps copied
  std::optional<FileHandle> outdated_;  // an upload to discard, because the source has changed
  std::vector<Extent> kept_;            // the upload's extents that remain after this entry
  std::vector<Extent> released_;        // by this entry
  std::vector<Extent> shared_;          // by this entry
  bool is_last_step_ = true;
};

}  // namespace dogfs::metadata
