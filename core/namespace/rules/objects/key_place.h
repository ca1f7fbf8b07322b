#pragma once
// KeyPlace: the directories from a bucket to a key, valid inside one log entry or read, and the
// functions that make and remove them. A directory is made when a key needs it. With its last key
// it is removed, or hidden ("dormant") if old versions remain (store/hidden_names.h).

#include <optional>
#include <string>
#include <vector>

#include "core/namespace/api/objects/labels.h"
#include "core/namespace/rules/entry_context.h"
#include "core/namespace/rules/tree/resolve.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// Marks a directory that was created implicitly for object keys, and later got another owner or
// group. Such a directory stays when its last key is deleted.
inline constexpr std::string_view kGivenLabel = "s3.given";

struct KeyPlace {
  std::vector<std::string> names;  // the key's path components below the bucket
  // Existing directories from the bucket down; [i] holds names[i].
  std::vector<InodeId> directories;
  size_t live = 1;  // how many of `directories` are visible (not dormant)
  Versioning versioning = Versioning::kNever;

  InodeId bucket() const { return directories.front(); }
  const std::string& name() const { return names.back(); }
  // The directory that holds the key's last name; 0: it does not exist.
  InodeId parent() const {
    return directories.size() == names.size() ? directories.back() : InodeId();
  }
  // The deepest directory on the key's path that exists and is visible.
  InodeId deepest_live_directory() const { return directories[live - 1]; }
  bool keeps_versions() const { return versioning != Versioning::kNever; }
};

KeyPlace place_of(const Tables& tables, InodeId bucket, std::vector<std::string> names);
// Resolves a path as an object key. Returns nothing before kObjectRowsVersion, or if the bucket
// keeps no versions. With `directory`, the key ends with a slash.
std::optional<KeyPlace> versioned_place(const Tables& tables, std::string_view path,
                                        bool directory = false);
// The layout that a new object of this key gets.
LayoutInForce layout_at(const Tables& tables, const KeyPlace& place);
// Fails with kTooLarge if too few inode ids are left to create entries along the key's path.
Result<> check_ids_left(const Tables& tables, const KeyPlace& place);

// Creates the missing directories of the key's path, and makes dormant directories visible. A file
// that has a directory's name moves into that directory.
void make_parent_directories(Tables& tables, const EntryContext& entry, KeyPlace& place);
// Creates the missing directories as dormant (hidden) directories, for a noncurrent version.
void make_dormant_parents(Tables& tables, const EntryContext& entry, KeyPlace& place);
// Removes a directory without visible names, or only hides it if it still holds old versions.
void retire_empty_directory(Tables& tables, InodeId parent, std::string_view name,
                            InodeId directory);
// Removes or hides the directories on the key's path that no key and no setting needs any more.
void prune(Tables& tables, KeyPlace place);

}  // namespace dogfs::metadata
