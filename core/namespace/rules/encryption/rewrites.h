#pragma once
// Rewrites: a put with PublishCondition::kRewrite stores the bytes of a file again, under another
// key. The new file takes the name, attributes, time and ETag of the old file. No version is added
// and nothing goes to the trash. The cluster cannot compare the bytes, so users may not rewrite,
// and nobody rewrites a locked file.

#include <optional>

#include "core/namespace/rules/objects/version_history.h"
#include "core/namespace/rules/tree/files.h"

namespace dogfs::metadata {

struct RewrittenFile {
  Version old;
  LayoutInForce layout;  // the layout of the file's directory
};

// Finds the file to rewrite, by its path or as a version of an object. kPrecondition: the file was
// changed, or is being appended to. Also kDenied, and the errors of file_place().
Result<RewrittenFile> find_rewritten(const Tables& tables, const EntryContext& entry,
                                     const PlaceWanted& wanted,
                                     const std::optional<ObjectWrite>& object);

// Puts the new file in the place of the old file, and drops the old file.
void link_rewritten(Tables& tables, const EntryContext& entry, const Version& old, FileHandle file,
                    FileRow row);

}  // namespace dogfs::metadata
