#pragma once
// The fields that mounts add to the rows (rules/posix/README.md): the pieces of a file that was
// written in place, the further members of a file's row, and the times of a directory. Plain
// values. Members that have their defaults cost no byte.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/namespace/api/objects/lock_labels.h"
#include "core/namespace/api/operations/mounts.h"
#include "core/namespace/api/posix/inode_status.h"

namespace dogfs::metadata {

enum class PieceKind : uint8_t {
  kHole = 0,
  kExtents = 1,  // the piece's bytes are the next bytes of the row's extents
  kInline = 2,   // the piece's bytes are in the row's content
  kSpan = 3,     // another row, a span, lists the pieces of this range
};

// A range of a file. Its offset follows from the lengths of the pieces before it.
struct Piece {
  PieceKind kind = PieceKind::kHole;
  uint64_t length = 0;  // in plaintext bytes
  uint64_t content_offset = 0;
  std::optional<SegmentSlice> sealed = {};  // present if the piece is encrypted
  FileHandle span = {};
  uint64_t span_data_bytes = 0;
  uint64_t span_plain_bytes = 0;

  bool has_bytes() const { return kind == PieceKind::kExtents || kind == PieceKind::kInline; }
  uint64_t stored_bytes() const {
    if (!has_bytes()) return 0;
    return sealed ? sealed->stored_bytes(length) : length;
  }
  // The number of bytes outside holes, and the number of those that are not encrypted.
  uint64_t data_bytes() const { return has_bytes() ? length : span_data_bytes; }
  uint64_t plain_bytes() const { return has_bytes() && !sealed ? length : span_plain_bytes; }
  bool operator==(const Piece&) const = default;
};

// The directory and the name of a file.
struct NamePlace {
  InodeId directory;
  std::string name;
  bool removed = false;  // the name is a trash entry, or a noncurrent version
  bool operator==(const NamePlace&) const = default;
};

// Makes a row a hard link to another file. It repeats the attributes that listings show.
struct HardLink {
  FileHandle file;
  uint32_t more_names = 0;
  uint32_t blocks = 0;
  uint64_t length = 0;
  uint64_t data_bytes = 0;
  std::string target = {};  // the target of a symbolic link
  bool operator==(const HardLink&) const = default;
};

// Counts the pins on one generation of a file's contents.
struct HeldBytes {
  uint64_t cuts = 0;
  uint32_t pins = 0;
  FileHandle span = {};  // the row that preserves this content after the file is overwritten
  bool operator==(const HeldBytes&) const = default;
};

// The default retention that a version has got from its bucket. An unfinished version is promised
// the period, which starts when the version is finished. Times are Unix seconds.
struct DefaultRetention {
  RetentionMode mode = RetentionMode::kNone;
  int64_t seconds = 0;
  int64_t started = 0;
  int64_t until = 0;  // the date that the cluster last wrote into the label; 0: not started

  bool is_promised() const { return mode != RetentionMode::kNone && until == 0; }
  bool operator==(const DefaultRetention&) const = default;
};

struct PosixRow {
  FileType type = FileType::kRegular;
  uint64_t device = 0;
  std::optional<WallTime> changed = {};  // ctime; absent: the modification time
  std::optional<NamePlace> place = {};   // set if the file was moved, or has several names
  std::vector<FileHandle> links = {};    // the rows of the file's hard links
  std::optional<HardLink> link = {};
  uint32_t claims = 0;
  std::vector<FileLock> locks = {};
  std::vector<HeldBytes> held = {};  // content versions pinned by readers, oldest first
  uint64_t writer = 0;               // the id of the writer that still has this object version open
  bool lingers = false;              // the file was just removed, and a mount may have it open
  uint32_t sharers = 0;              // the reference count of an extent-tree row (a span)
  // File locks whose leases expired, oldest first. Each stays until a conflicting lock is granted.
  std::vector<FileLock> lapsed_locks = {};
  uint64_t lock_changes = 0;      // tells a mount whether other mounts have used the locks
  std::string claimed_path = {};  // for an open-file lease: the path, for display
  DefaultRetention default_retention = {};
  // For a removed file that is still open: the directories whose quotas pay for its bytes.
  std::vector<InodeId> charged_quotas = {};

  bool is_linked() const { return link || !links.empty(); }
  bool operator==(const PosixRow&) const = default;
};

// The part of a session's row that lists the session as a mount.
struct MountRow {
  MountDescription description;
  std::string user;
  WallTime heard;
  bool operator==(const MountRow&) const = default;
};

// A directory's times. They are stored apart from its row, which other groups may have copies of.
struct TimesRow {
  WallTime modified;
  WallTime changed;
  bool operator==(const TimesRow&) const = default;
};

}  // namespace dogfs::metadata
