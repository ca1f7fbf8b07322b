#pragma once
// File handles, inode attributes and the caller's identity: the types that commands, queries and
// rows share. Plain values.
//
// A type that is sent has describe(), which lists each member with its field number, name and
// bounds (core/proto/wire_writer.h). choices() gives the first and the last value of an enum.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "core/base/limits.h"
#include "core/base/sha256.h"
#include "core/base/time.h"
#include "core/namespace/api/encryption/segment.h"
#include "core/namespace/api/posix/protection.h"
#include "core/placement/policy.h"

namespace dogfs::metadata {

// Identifies a file regardless of its path, by its id and the directory in which it was created.
// That directory never changes, and determines the file's metadata partition.
struct FileHandle {
  InodeId home;
  InodeId file;
  void describe(auto& fields) {
    fields(1, "home", home);
    fields(2, "file", file);
  }
  auto operator<=>(const FileHandle&) const = default;
};

// Identifies one state of a file's inode, and never repeats: each published file has a unique id,
// and each change increments `changes`.
struct FileVersion {
  InodeId file;
  uint64_t changes = 0;
  void describe(auto& fields) {
    fields(1, "file", file);
    fields(2, "changes", changes);
  }
  bool operator==(const FileVersion&) const = default;
};

// Asks to keep a replaced or removed file as an old version, in a separate directory. From cluster
// version 11 on, versioned buckets do this themselves and use only `marker` (rules/legacy/).
struct Keep {
  std::string directory;    // receives the file, and is created if it is missing
  bool unversioned = true;  // also keep a file that has no version id
  std::string marker;       // for a removal: the version id of the delete marker; "": none
  void describe(auto& fields) {
    fields(1, "directory", directory, limits::kPathBytesMax);
    fields(2, "unversioned", unversioned);
    fields(3, "marker", marker, limits::kLabelNameBytesMax);
  }
  bool operator==(const Keep&) const = default;
};

// Servers never follow a symbolic link, whose content is its target. Special files are empty.
enum class FileType : uint8_t {
  kRegular = 0,
  kSymlink = 1,
  kFifo = 2,
  kSocket = 3,
  kCharacterDevice = 4,
  kBlockDevice = 5,
};
constexpr std::pair<FileType, FileType> choices(FileType) {
  return {FileType::kRegular, FileType::kBlockDevice};
}
// The type's name for messages, such as "symbolic link".
constexpr std::string_view file_type_name(FileType type) {
  constexpr std::string_view kNames[] = {"file",   "symbolic link",    "named pipe",
                                         "socket", "character device", "block device"};
  return kNames[static_cast<size_t>(type)];
}

enum class LabelKind : uint8_t {
  kXattr = 1,
  kHeader = 2,  // an HTTP content header, such as "content-type"
  kTag = 3,
};
constexpr std::pair<LabelKind, LabelKind> choices(LabelKind) {
  return {LabelKind::kXattr, LabelKind::kTag};
}

struct Label {
  LabelKind kind = LabelKind::kXattr;
  std::string name;
  std::string value;
  void describe(auto& fields) {
    fields(1, "kind", kind);
    fields(2, "name", name, limits::kObjectLabelNameBytesMax);
    fields.always(3, "value", value, limits::kObjectLabelsBytesMax);
  }
  bool operator==(const Label&) const = default;
};

// The attributes of a file or directory. Absent attributes take no storage.
struct InodeAttributes {
  std::string owner;             // "": no owner
  std::string group;             // "": no group
  std::optional<uint16_t> mode;  // the 12 POSIX permission bits
  std::optional<WallTime> accessed;
  std::vector<Label> labels;  // sorted by kind and name, without duplicates
  Protection protection = {};
  void describe(auto& fields) {
    fields(1, "owner", owner, limits::kUserNameBytesMax);
    fields(2, "group", group, limits::kUserNameBytesMax);
    fields(3, "mode", mode);
    fields(4, "accessed", accessed);
    fields(5, "labels", labels, limits::kObjectLabelsMax);
    fields.if_set(30, "protection", protection);
  }
  bool operator==(const InodeAttributes&) const = default;
};

// The limits of a directory tree. An absent limit means unlimited.
struct Quota {
  std::optional<uint64_t> bytes;
  std::optional<uint64_t> entries;  // files and directories, excluding the directory itself
  void describe(auto& fields) {
    fields(1, "bytes", bytes);
    fields(2, "entries", entries);
  }
  bool operator==(const Quota&) const = default;
};

// Whether a file's blocks are hashed, and whether they are deduplicated.
enum class ContentMode : uint8_t {
  kNone = 0,
  kSha256 = 1,  // blocks carry the SHA-256 of their bytes
  kDedup = 2,   // as kSha256, and blocks are deduplicated within the directory that sets this mode
};
constexpr std::pair<ContentMode, ContentMode> choices(ContentMode) {
  return {ContentMode::kNone, ContentMode::kDedup};
}

// How new files in a directory tree are stored. An absent field is inherited from the parent
// directory; the root inherits the settings with which the cluster was created.
struct Layout {
  std::optional<placement::Policy> policy;
  std::optional<uint64_t> block_bytes;
  std::optional<uint32_t> cell_bytes;  // unit of striping
  std::optional<ContentMode> content_mode = std::nullopt;
  std::optional<std::string> encryption_key = std::nullopt;  // the key's name; "": no encryption
  bool operator==(const Layout&) const = default;
};

// The original path of a trash entry, and the time of its removal.
struct Removal {
  std::string path;
  WallTime at;
  void describe(auto& fields) {
    fields(1, "path", path, limits::kPathBytesMax);
    fields(2, "at", at);
  }
  bool operator==(const Removal&) const = default;
};

// The identity of the caller. Permissions are not checked for a request without an identity.
struct Asker {
  std::string user;
  std::vector<std::string> groups;
  // Set by a mount that all users of a machine share: its kernel checks modes and owners instead of
  // the cluster. The access policies of `user` still apply.
  bool root = false;
  void describe(auto& fields) {
    fields(1, "user", user, limits::kUserNameBytesMax);
    fields(2, "groups", groups, limits::kGroupsPerAskerMax, limits::kUserNameBytesMax);
    fields(3, "root", root);
  }
  bool operator==(const Asker&) const = default;
};

}  // namespace dogfs::metadata
