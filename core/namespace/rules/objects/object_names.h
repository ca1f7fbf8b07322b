#pragma once
// Objects in the directory tree. A key names a file (api/objects/key_path.h), and the directories
// on the way to it are only implied. Keys such as `a` and `a/b` must be able to coexist, though a
// file and a directory cannot share a name.

#include <string_view>
#include <vector>

#include "core/namespace/api/inode.h"
#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/objects/labels.h"
#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/schema.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// Makes the missing directories of a path, as implied directories. A conflicting file becomes the
// own object of the directory that takes its name. kPrecondition: that file is in the root.
Response make_implied(Tables& tables, const EntryContext& entry, const MakeDirectory& operation,
                      const std::vector<std::string_view>& names);

// Call this when a file gets a name. For kOwnObject it sets kOwnLabel on the directory in the same
// entry, because a listing that trusts the label would otherwise miss the object.
void note_own_object(Tables& tables, InodeId directory, std::string_view name);

// Removes the ACL of a file that leaves its bucket, because it was granted under that bucket's
// rules. True if the row changed.
bool drop_foreign_acl(std::string_view from, std::string_view to, FileRow& row);

// Removes the upload id from a file that is copied or moved from the path `from`. Only the version
// that a completion made may answer a repetition of that completion. True if the row changed.
bool forget_upload(std::string_view from, FileRow& row);

// Removes the labels that describe the file's bytes, which are changing. From cluster version 8 on.
void forget_content(const Tables& tables, FileRow& row);

}  // namespace dogfs::metadata
