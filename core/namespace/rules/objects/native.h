#pragma once
// File-system (non-S3) operations in a bucket that keeps versions, from kObjectRowsVersion on. Each
// does what the same request of S3 would: it adds versions and delete markers, and destroys none
// but the null version of a suspended bucket. The callers have checked paths and permissions.
//
// kTooLarge tells the client that one entry cannot change the tree, so it must go file by file.

#include <optional>

#include "core/namespace/rules/entry_context.h"
#include "core/namespace/rules/objects/key_place.h"
#include "core/namespace/rules/tree/resolve.h"

namespace dogfs::metadata {

// Whether a listing of the directory is empty. Listings hide a directory marker.
bool lists_as_empty(const Tables& tables, InodeId directory);
bool is_directory_marker(const Tables& tables, const NamedDentry& entry);
// Whether the file is empty. An empty file with the name kLastPiece is a directory marker.
bool holds_no_bytes(const FileRow& row);

// Checks the condition of a removal that names a version (Remove::version).
Result<> check_removed_version(const Tables& tables, const Remove& operation,
                               const Resolved& target);

// The next three functions return nothing where no versions are kept, and the caller continues as
// usual. `existing`: how many names of the path exist.
std::optional<Response> make_versioned_directory(Tables& tables, const EntryContext& entry,
                                                 const MakeDirectory& operation, size_t existing);
std::optional<Response> remove_versioned(Tables& tables, const EntryContext& entry,
                                         const Remove& operation, const Resolved& target);
std::optional<Response> rename_versioned_file(Tables& tables, const EntryContext& entry,
                                              const Rename& operation, const Resolved& from,
                                              const Resolved& to);
// Checks that a single log entry can move the directory together with its object versions.
Result<> check_tree_move(const Tables& tables, const Rename& operation, const Resolved& from,
                         const Resolved& to);

// Applies object lock and versioning to a file that is about to be modified or concatenated.
class ChangedFile {
 public:
  // kDenied: the file is locked, and its present bytes would be lost.
  static Result<ChangedFile> find(const Tables& tables, const EntryContext& entry,
                                  std::string_view path, const Resolved& target);
  // Whether the file's present bytes stay, as a noncurrent version.
  bool stays_as_noncurrent() const { return stays_; }
  // Makes the file a new version of its key, where versions are kept. `row` is its row.
  void begin_version(Tables& tables, const EntryContext& entry, FileRow& row, bool lockable = true);
  // As begin_version(), but a copy becomes the new version and is returned in `file` and `row`.
  // Readers of the present version are not disturbed.
  void begin_version_as_copy(Tables& tables, const EntryContext& entry, FileHandle& file,
                             FileRow& row);
  // Removes the file's name. Its row stays for the caller.
  void unlink(Tables& tables, const EntryContext& entry);

 private:
  std::optional<KeyPlace> place_;
  InodeId directory_;
  std::string name_;
  bool stays_ = false;
};

}  // namespace dogfs::metadata
