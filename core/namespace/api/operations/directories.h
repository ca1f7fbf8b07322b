#pragma once
// Operations on names, and on the attributes of directories and files. Plain values that come in a
// client's session. Paths are absolute and normalised (api/path.h). Permissions are checked when
// the command names a caller.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/base/time.h"
#include "core/namespace/api/inode.h"
#include "core/placement/policy.h"

namespace dogfs::metadata {

struct MakeDirectory {
  std::string path;
  bool parents = false;  // make missing ancestors, and accept an existing directory
  std::optional<placement::Policy> policy;
  // Makes the missing directories for an object's key, and labels them as implied. A file in the
  // way moves into the directory that takes its name (rules/objects/object_names.h).
  bool implied = false;
  void describe(auto& fields) {
    fields(1, "path", path, limits::kPathBytesMax);
    fields(2, "parents", parents);
    fields(3, "policy", policy);
    fields(4, "implied", implied);
  }
  bool operator==(const MakeDirectory&) const = default;
};

// POSIX rename: a file replaces a file, a directory an empty directory; never into itself.
struct Rename {
  std::string from;
  std::string to;
  bool no_replace = false;  // fail with kExists if `to` exists
  // kPrecondition unless the file at `to` has this version.
  std::optional<FileVersion> version = {};
  std::optional<Keep> keep = {};  // keeps the replaced file as a version
  void describe(auto& fields) {
    fields(1, "from", from, limits::kPathBytesMax);
    fields(2, "to", to, limits::kPathBytesMax);
    fields(3, "no_replace", no_replace);
    fields(4, "version", version);
    fields(5, "keep", keep);
  }
  bool operator==(const Rename&) const = default;
};

struct Remove {
  std::string path;
  bool recursive = false;
  bool forever = false;  // bypass the trash
  // The version that the file must have, or else kPrecondition. For a directory in a bucket,
  // FileVersion() demands that its key ("name/") has no current version.
  std::optional<FileVersion> version = {};
  std::optional<Keep> keep = {};  // keeps the file as a version; a missing file is no error
  void describe(auto& fields) {
    fields(1, "path", path, limits::kPathBytesMax);
    fields(2, "recursive", recursive);
    fields(3, "forever", forever);
    fields(4, "version", version);
    fields(5, "keep", keep);
  }
  bool operator==(const Remove&) const = default;
};

// Sets a directory's quota. A directory that is already over it keeps its files, but cannot grow.
struct SetQuota {
  std::string path;
  Quota quota;
  void describe(auto& fields) {
    fields(1, "path", path, limits::kPathBytesMax);
    fields(2, "quota", quota);
  }
  bool operator==(const SetQuota&) const = default;
};

// Sets the layout of a directory, or with the root that of the whole cluster. Existing files keep
// their layout. kInvalid: impossible sizes. kPrecondition: the policy needs more chunk servers than
// the cluster has.
struct SetLayout {
  std::string path;
  Layout layout;                    // absent members stay unchanged
  bool inherit = false;             // first clear all of the directory's own layout
  bool inherit_encryption = false;  // first clear the directory's own encryption key
  void describe(auto& fields) {
    fields(1, "path", path, limits::kPathBytesMax);
    fields(2, "policy", layout.policy);
    fields(3, "block_bytes", layout.block_bytes);
    fields(4, "cell_bytes", layout.cell_bytes);
    fields(5, "inherit", inherit);
    fields(6, "content_mode", layout.content_mode);
    fields(30, "encryption_key", layout.encryption_key, kKeyNameBytesMax);
    fields(31, "inherit_encryption", inherit_encryption);
  }
  bool operator==(const SetLayout&) const = default;
};

struct LabelChange {
  LabelKind kind = LabelKind::kXattr;
  std::string name;
  std::optional<std::string> value;  // absent: remove the label
  void describe(auto& fields) {
    fields(1, "kind", kind);
    fields(2, "name", name, limits::kObjectLabelNameBytesMax);
    fields(3, "value", value, limits::kObjectLabelsBytesMax);
  }
  bool operator==(const LabelChange&) const = default;
};

// Changes the attributes of a file or directory atomically. Absent members stay unchanged.
struct SetAttributes {
  std::string path;
  std::optional<FileVersion> version;  // kPrecondition unless the file has this version
  std::optional<std::string> owner;    // "": no owner
  std::optional<std::string> group;
  std::optional<uint16_t> mode;
  std::optional<WallTime> modified;
  std::optional<WallTime> accessed;
  std::vector<LabelChange> labels;  // at most limits::kLabelsMax
  ProtectionChange protection = {};
  void describe(auto& fields) {
    fields(1, "path", path, limits::kPathBytesMax);
    fields(2, "version", version);
    fields(3, "owner", owner, limits::kUserNameBytesMax);
    fields(4, "group", group, limits::kUserNameBytesMax);
    fields(5, "mode", mode);
    fields(6, "modified", modified);
    fields(7, "accessed", accessed);
    fields(8, "labels", labels, limits::kLabelsMax);
    fields.if_set(30, "protection", protection);
  }
  bool operator==(const SetAttributes&) const = default;
};

}  // namespace dogfs::metadata
