#pragma once
// Finds the inodes and names that the requests of mounts mean, and tells their status. All of it is
// valid inside one log entry or read.

#include <expected>

#include "core/namespace/rules/entry_context.h"
#include "core/namespace/rules/tree/permissions.h"
#include "core/namespace/rules/tree/resolve.h"

namespace dogfs::metadata {

// As PosixRow::writer of a dropped file: an encrypted copy has taken its name. The writers of
// mounts are odd.
inline constexpr uint64_t kRewrittenMark = 2;
inline bool was_rewritten(const FileRow& row) {
  return row.state == FileState::kDropped && row.posix.writer == kRewrittenMark;
}

// The last name of a path. kStale: the path does not lead through that directory. Other errors are
// those of resolve().
struct FoundName {
  Obstacle obstacle = Obstacle::kNone;
  Resolved place = {};
};
Result<FoundName> find_name(const Tables& tables, const Asker* asker, std::string_view path,
                            InodeId directory);

struct FoundFile {
  enum class Standing : uint8_t {
    kGone,
    kNamed,     // the path leads to it
    kMoved,     // another path leads to it
    kRemoved,   // it has a name that no path of its users leads to
    kNameless,  // it is kept for those who have it open
  };
  Standing standing = Standing::kGone;
  FileRow row = {};
  NamePlace name = {};  // its first name, if it has any
  Resolved place = {};  // if it is kNamed: of the path, with links followed

  bool is_stale() const { return standing == Standing::kGone || standing == Standing::kMoved; }
};
// The name outlives the result. kDenied: the asker is not the owner, and may not enter the path.
Result<FoundFile> find_open_file(const Tables& tables, const Asker* asker, const InodeName& name);

// As check_access(), but the owner may do everything. Rights are checked when a file is opened, and
// a file that is created with mode 0444 is open for writing.
Result<> check_open_access(const Asker* asker, const FileRow& row, Access access,
                           std::string_view path);

// `file`: the row's own handle.
InodeStatus status_of(FileHandle file, const FileRow& row);
// Without `exact`, times that lie in another group are left out.
InodeStatus status_of(const Tables& tables, InodeId directory, bool exact = false);
// `directory` may be gone; `row` is null for the files of a directory.
WriteLayout write_layout(const Tables& tables, InodeId directory, const FileRow* row,
                         bool all_names = false);

// The directory itself, and those above it.
std::vector<InodeId> directories_from(const Tables& tables, InodeId directory);
// The settings of the bucket that is or holds the directory; the defaults outside buckets.
BucketSettings bucket_above(const Tables& tables, InodeId directory);

InodeChanged obstructed(Obstacle obstacle, std::string detail = {});
// Runs an operation of a mount, if mounts are enabled. A full quota becomes Obstacle::kQuota.
Response answer_mount(const Tables& tables, const EntryContext& entry,
                      const std::function<Result<InodeChanged>()>& operation);

}  // namespace dogfs::metadata
