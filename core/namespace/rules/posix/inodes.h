#pragma once
// Looks up the inodes and names in the requests of mounts, and reports their status as for stat(2).
// The results are valid inside one log entry or read.

#include <expected>

#include "core/namespace/rules/entry_context.h"
#include "core/namespace/rules/tree/permissions.h"
#include "core/namespace/rules/tree/resolve.h"

namespace dogfs::metadata {

// Stored in PosixRow::writer to mark a dropped file that a re-encrypted copy has replaced. Mounts
// use odd writer ids, so they cannot collide with it.
inline constexpr uint64_t kRewrittenMark = 2;
inline bool was_rewritten(const FileRow& row) {
  return row.state == FileState::kDropped && row.posix.writer == kRewrittenMark;
}

// Resolves the last name of a path. kStale: the path does not lead through `directory`. Other
// errors are those of resolve().
struct FoundName {
  Obstacle obstacle = Obstacle::kNone;
  Resolved place = {};
};
Result<FoundName> find_name(const Tables& tables, const Asker* asker, std::string_view path,
                            InodeId directory);

struct FoundFile {
  enum class LinkState : uint8_t {
    kGone,
    kNamed,     // the request's path leads to the file
    kMoved,     // another path leads to the file
    kRemoved,   // the file is in the trash, or is a noncurrent version
    kNameless,  // the file is kept only for the mounts that have it open
  };
  LinkState standing = LinkState::kGone;
  FileRow row = {};
  NamePlace name = {};  // the file's first name, if any
  Resolved place = {};  // for kNamed: the resolved path, with hard links followed

  bool is_stale() const { return standing == LinkState::kGone || standing == LinkState::kMoved; }
};
// Finds the file that a mount has open. `name` must outlive the result. kDenied: the caller is not
// the owner, and may not enter the path.
Result<FoundFile> find_open_file(const Tables& tables, const Asker* asker, const InodeName& name);

// As check_access(), but the owner may do everything. Rights are checked when a file is opened, and
// a file that is created with mode 0444 is open for writing.
Result<> check_open_access(const Asker* asker, const FileRow& row, Access access,
                           std::string_view path);

// The status of a file, as for stat(2). `file` is the handle under which `row` is stored.
InodeStatus status_of(FileHandle file, const FileRow& row);
// The status of a directory. Without `exact`, times that another group stores are left out.
InodeStatus status_of(const Tables& tables, InodeId directory, bool exact = false);
// How a mount must store new bytes of the file `row`, or of new files in `directory` if `row` is
// null. The directory may have been removed.
WriteLayout write_layout(const Tables& tables, InodeId directory, const FileRow* row,
                         bool all_names = false);

// Returns the directory and all its ancestors.
std::vector<InodeId> directories_from(const Tables& tables, InodeId directory);
// Whether the directory is in the trash, or in a tree that is being deleted.
bool is_in_removal(const Tables& tables, InodeId directory);
// The settings of the bucket that is or holds the directory; the defaults outside buckets.
BucketSettings bucket_above(const Tables& tables, InodeId directory);

InodeChanged refusal_reply(Obstacle obstacle, std::string detail = {});
// Runs an operation of a mount, if mounts are enabled. A full quota becomes Obstacle::kQuota.
Response run_mount_operation(const Tables& tables, const EntryContext& entry,
                             const std::function<Result<InodeChanged>()>& operation);

}  // namespace dogfs::metadata
