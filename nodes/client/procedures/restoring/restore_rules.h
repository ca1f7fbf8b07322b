#pragma once
// The attributes and settings that a restore gives to files and directories. Restores from tree
// snapshots and from backups share these rules; tools/manual/tasks/restore.md has them as users see
// them. Pure.

#include <span>
#include <string>
#include <string_view>

#include "core/namespace/api/images/entry_image.h"

namespace dogfs::procedures {

struct RestoreRules {
  std::string from;  // the saved path of the restored file or tree
  std::string to;
  bool removes = false;   // names that were not saved are removed
  bool settings = false;  // existing and renamed directories get their saved settings
  bool locks = false;     // locks are restored, and object lock follows a bucket to another name
  bool allow_public = false;  // private files may go into a public bucket

  bool in_place() const { return from == to; }
  // Maps a path in the target to its saved path. Here and below, `path` is at or below `to`, or is
  // a parent of `to` in a restore to the original place.
  std::string saved_path(std::string_view path) const;
  // The attributes and settings to restore. `present` is null if the directory is missing.
  metadata::EntryImage directory(std::string_view path, metadata::EntryImage saved,
                                 const metadata::EntryImage* present) const;
  // The attributes to restore. Unless `settings` is set, a file loses its S3 ACL in another bucket.
  metadata::InodeAttributes file(std::string_view path, metadata::InodeAttributes saved) const;
};

// Whether the path is, or is below, /.users or /.users-disabled.
bool holds_users(std::string_view path);
// Whether a directory's label is an S3 setting, such as a policy, a lifecycle or a bucket's tag.
bool is_s3_setting(std::string_view directory, const metadata::Label& label);
// Whether a directory exists, and differs from `wanted` in its times at most.
bool has_settings(const metadata::EntryImage* present, const metadata::EntryImage& wanted);

// Narrows the entry's permissions to exclude users whom its saved parent directories kept out, but
// whom its present parents let in. Returns true if the entry has changed.
bool keep_private(metadata::EntryImage& entry, std::span<const metadata::EntryImage> saved_parents,
                  std::span<const metadata::EntryImage> present_parents);
// Takes from `wanted` the rights of group and others that the present directory does not give.
void grant_no_more(const metadata::InodeAttributes& present, metadata::InodeAttributes& wanted);

}  // namespace dogfs::procedures
