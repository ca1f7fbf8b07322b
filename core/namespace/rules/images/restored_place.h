#pragma once
// RestoredPlace: where a restored file goes, inside one log entry: to a path, or among the versions
// of a key. Call the methods in their order here. Nothing is written before prepare().

#include <optional>
#include <string>
#include <string_view>

#include "core/namespace/rules/entry_context.h"
#include "core/namespace/rules/objects/key_place.h"
#include "core/namespace/rules/objects/version_history.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

class RestoredPlace {
 public:
  // Resolves and validates the destination of a restored file. kExists: the key already has this
  // noncurrent version. `restored` must outlive the result.
  static Result<RestoredPlace> find(const Tables& tables, const EntryContext& entry,
                                    const RestoreEntry& restored);

  // If the key still has this version, with its bytes and in its role, gives it the restored
  // attributes, and returns true. No lock gets weaker.
  static bool relabel(Tables& tables, const EntryContext& entry, const RestoreEntry& restored);

  const RestoreEntry& request() const { return *restored_; }
  const LayoutInForce& layout() const { return layout_; }
  // The directory for the file's row, and the name in it. It may be an ancestor until prepare().
  InodeId home() const { return home_; }
  std::string_view name() const { return name_; }
  bool keeps_versions() const { return key_.has_value(); }

  // Reuses an existing file of this name with the same fingerprint, and gives it the restored
  // metadata; skip the methods below then. Returns false, with nothing written, if there is no such
  // file.
  bool reuse(Tables& tables, const EntryContext& entry);

  // kNoSpace: a quota is exceeded. kDenied: a locked file would be lost.
  Result<> check_growth(const Tables& tables, const EntryContext& entry, uint64_t length) const;
  void prepare(Tables& tables, const EntryContext& entry);
  // Links a file from a put, whose row has the data but not yet the holes.
  void link_data(Tables& tables, const EntryContext& entry, FileHandle file, FileRow row);
  // Links a file whose row already has the whole content.
  void link(Tables& tables, const EntryContext& entry, FileHandle file, FileRow row);

 private:
  explicit RestoredPlace(const RestoreEntry& restored) : restored_(&restored) {}
  Result<> find_name(const Tables& tables, const EntryContext& entry);
  Result<> find_among_versions(const Tables& tables, const EntryContext& entry);
  bool mirrors() const { return restored_->mode == RestoreMode::kMirror; }
  void describe(FileHandle file, FileRow& row) const;
  void link_version(Tables& tables, FileHandle file);

  const RestoreEntry* restored_;
  LayoutInForce layout_;
  InodeId home_;
  std::string name_;
  InodeAttributes attributes_;
  std::optional<WallTime> changed_;
  std::optional<KeyPlace> key_;
  std::string id_;                   // the version id; empty: the bucket chooses it
  std::optional<Version> current_;   // the file that is currently at the destination
  std::optional<Version> replaced_;  // the file or version that is permanently removed
  bool keeps_date_ = false;          // a locked version is reused
};

}  // namespace dogfs::metadata
