#pragma once
// The attributes and settings that a restore from a tree snapshot gives to files and directories,
// and whether a file needs restoring. Pure.

#include <string>

#include "core/namespace/api/images/entry_image.h"

namespace dogfs::procedures {

struct RestoredPaths {
  std::string from;  // in the snapshot
  std::string to;
};

// Without the lock and the version id. An S3 ACL does not leave its bucket.
metadata::InodeAttributes attributes_to_restore(const RestoredPaths& paths,
                                                metadata::InodeAttributes then);
// The ETag stands for the bytes: a restored file gets that of its source, and loses it by a write.
bool is_restored(const RestoredPaths& paths, const metadata::EntryImage& then,
                 const metadata::EntryImage& now);
// `now` is null for a new directory. An existing directory keeps its layout, quota and S3 settings.
metadata::EntryImage directory_to_restore(const RestoredPaths& paths, metadata::EntryImage then,
                                          const metadata::EntryImage* now);

}  // namespace dogfs::procedures
