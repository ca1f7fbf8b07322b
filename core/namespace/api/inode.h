#pragma once
// What names a file, what inodes of files and directories carry, and who asks for them: the words
// that commands, queries and rows share. Plain values.
//
// What travels describes itself: describe() hands out each member with the number and name that it
// has on the wire, and its bounds (core/proto/wire_writer.h). choices() gives the first and
// the last value of an enum.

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

// Names a file wherever it is linked: the directory it was made in, which never changes and gives
// the slot, and its id.
struct FileHandle {
  InodeId home;
  InodeId file;
  void describe(auto& fields) {
    fields(1, "home", home);
    fields(2, "file", file);
  }
  auto operator<=>(const FileHandle&) const = default;
};

// Names a state of a file's inode, and never returns: each file published has an id of its own, and
// each change of it counts. Below cluster version 20 it may return after a recovery or an import.
struct FileVersion {
  InodeId file;
  uint64_t changes = 0;
  void describe(auto& fields) {
    fields(1, "file", file);
    fields(2, "changes", changes);
  }
  bool operator==(const FileVersion&) const = default;
};

// Moves a file that is replaced or removed into a directory (rules/legacy/legacy.h). From cluster
// version 11 on a bucket with versioning keeps its versions by itself, and takes only `marker` from
// here.
struct Keep {
  std::string directory;    // gets it, and is made if it is missing
  bool unversioned = true;  // also a file that is no version
  std::string marker;       // of a removal: the version that says that there is nothing; "": none
  void describe(auto& fields) {
    fields(1, "directory", directory, limits::kPathBytesMax);
    fields(2, "unversioned", unversioned);
    fields(3, "marker", marker, limits::kLabelNameBytesMax);
  }
  bool operator==(const Keep&) const = default;
};

// Servers never follow a symbolic link, whose content is its target. The later types are empty.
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
// "symbolic link", for messages.
constexpr std::string_view file_type_name(FileType type) {
  constexpr std::string_view kNames[] = {"file",   "symbolic link",    "named pipe",
                                         "socket", "character device", "block device"};
  return kNames[static_cast<size_t>(type)];
}

enum class LabelKind : uint8_t {
  kXattr = 1,
  kHeader = 2,  // of the content, as HTTP has them: "content-type"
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

// Of files and directories. What is absent costs no bytes.
struct InodeAttributes {
  std::string owner;             // "": nobody's
  std::string group;             // "": nobody's
  std::optional<uint16_t> mode;  // 12 bits
  std::optional<WallTime> accessed;
  std::vector<Label> labels;  // by kind and name, none twice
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

// The most that a directory and all below it may hold; absent: no end.
struct Quota {
  std::optional<uint64_t> bytes;
  std::optional<uint64_t> entries;  // files and directories, itself not counted
  void describe(auto& fields) {
    fields(1, "bytes", bytes);
    fields(2, "entries", entries);
  }
  bool operator==(const Quota&) const = default;
};

// What is known of the content of a file's blocks.
enum class ContentMode : uint8_t {
  kNone = 0,
  kSha256 = 1,  // blocks carry the SHA-256 of their bytes
  kDedup = 2,   // and one that the directory that says so knows already is not stored again
};
constexpr std::pair<ContentMode, ContentMode> choices(ContentMode) {
  return {ContentMode::kNone, ContentMode::kDedup};
}

// In what files are stored that are made in a directory or below, as far as it says so; what is
// absent is as above it, and above the root as the cluster was founded.
struct Layout {
  std::optional<placement::Policy> policy;
  std::optional<uint64_t> block_bytes;
  std::optional<uint32_t> cell_bytes;  // unit of striping
  std::optional<ContentMode> content_mode = std::nullopt;
  std::optional<std::string> encryption_key = std::nullopt;  // its name; "": no encryption
  bool operator==(const Layout&) const = default;
};

// Where something was before it was removed, and when that was; of what lies in the trash.
struct Removal {
  std::string path;
  WallTime at;
  void describe(auto& fields) {
    fields(1, "path", path, limits::kPathBytesMax);
    fields(2, "at", at);
  }
  bool operator==(const Removal&) const = default;
};

// Who asks. Without one nothing is checked.
struct Asker {
  std::string user;
  std::vector<std::string> groups;
  // A mount that is shared by the users of a machine, whose kernel checks modes and owners. The
  // access policies of `user` still apply.
  bool root = false;
  void describe(auto& fields) {
    fields(1, "user", user, limits::kUserNameBytesMax);
    fields(2, "groups", groups, limits::kGroupsPerAskerMax, limits::kUserNameBytesMax);
    fields(3, "root", root);
  }
  bool operator==(const Asker&) const = default;
};

}  // namespace dogfs::metadata
