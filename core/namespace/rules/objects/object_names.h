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

// Creates the missing parent directories of an object key. A file that has a directory's name moves
// into that directory, as kOwnObject. kPrecondition: that file is in the root.
Response make_implied(Tables& tables, const EntryContext& entry, const MakeDirectory& operation,
                      const std::vector<std::string_view>& names);

// Call this when a file gets a name. If the file is the object whose key is the directory's own
// path, this labels the directory, because listings look for that object only under the label.
void note_own_object(Tables& tables, InodeId directory, std::string_view name);

// Removes the ACL of a file that leaves its bucket, because it was granted under that bucket's
// rules. True if the row changed.
bool drop_foreign_acl(std::string_view from, std::string_view to, FileRow& row);

// Removes the multipart upload id from a file that is copied or moved from `from`, so that only the
// original version can answer a retried CompleteMultipart. Returns true if the row changed.
bool forget_upload(std::string_view from, FileRow& row);

// Removes the ETag and checksums of a file whose bytes change. From cluster version 8 on.
void forget_content(const Tables& tables, FileRow& row);

}  // namespace dogfs::metadata
