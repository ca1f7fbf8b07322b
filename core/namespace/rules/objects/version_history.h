#pragma once
// VersionHistory: the versions of one key, read inside one log entry or query. The current version
// is the file of the key's name. The others have hidden names in the same directory, or, until they
// are moved, are in the bucket's kOldVersions. Each call costs a few descents of the tree, however
// many versions have been moved.

#include <optional>
#include <string>

#include "core/namespace/api/objects/object_queries.h"
#include "core/namespace/rules/objects/key_place.h"

namespace dogfs::metadata {

// Where the versions of a key are.
struct KeyLocation {
  InodeId directory;  // 0: the key's directory does not exist
  std::string name;
  bool directory_counts = false;  // the key ends with a slash, so the directory may be its object
  InodeId old_versions = {};      // the key's directory in the legacy tree of versions; 0: none
};
KeyLocation key_location_of(const Tables& tables, const KeyPlace& place);

struct Version {
  enum class Kind : uint8_t { kCurrent, kNoncurrent, kOld };
  Kind kind = Kind::kCurrent;
  InodeId directory;  // the directory that holds the version's entry
  std::string name;   // empty: the object is `directory` itself, created explicitly
  DentryRow dentry;
  FileRow row;

  bool is_directory() const { return name.empty(); }
  bool is_current() const { return kind == Kind::kCurrent; }
  bool is_marker() const { return has_label(row.attributes.labels, kMarkerLabel); }
  std::string id() const;
  std::string etag() const;
  FileVersion file_version() const { return {row.identity(dentry.file()).file, row.changes}; }
  // If this version is a hard link: the same version under the file's first name.
  Version resolve_hard_link(const Tables& tables) const;
};

// Convert between a version's sequence number and its id. An id of another form gives 0.
std::string id_of_sequence(uint64_t sequence);
uint64_t sequence_of_id(std::string_view id);

class VersionHistory {
 public:
  VersionHistory(const Tables& tables, KeyLocation home)
      : tables_(tables), home_(std::move(home)) {}
  VersionHistory(const Tables& tables, const KeyPlace& place)
      : VersionHistory(tables, key_location_of(tables, place)) {}

  std::optional<Version> current() const;
  // The current version, or the delete marker that stands in its place.
  std::optional<Version> latest() const;
  // The newest noncurrent version or delete marker.
  std::optional<Version> newest_noncurrent() const;
  std::optional<Version> older_than(const Version& version) const;
  // Finds a version by its id, which may be kNullVersion. An empty id finds the latest.
  std::optional<Version> find(std::string_view id) const;
  // The marker from which a listing continues after the version `id`. It is usually `id`. If the
  // key has a null version, the marker also names the next version, `older`.
  std::string marker(const std::string& id, const std::optional<Version>& older) const;
  // The next version of a listing that has reached this id or marker. The version that the marker
  // names may have been deleted.
  std::optional<Version> first_behind(std::string_view id) const;

 private:
  Version read(Version::Kind kind, InodeId directory, NamedDentry entry) const;
  std::optional<Version> noncurrent_from(uint64_t sequence) const;
  std::optional<Version> old_version_after(std::string_view name) const;

  const Tables& tables_;
  const KeyLocation home_;
};

}  // namespace dogfs::metadata
