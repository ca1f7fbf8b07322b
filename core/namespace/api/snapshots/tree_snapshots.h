#pragma once
// Tree snapshots: a directory and all below it as they were at one moment. They have nothing to do
// with the snapshots of Raft (state_machine.h). These are their operations, queries and answers;
// an ordinary query reads a tree snapshot by Question::snapshot. Plain values.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "core/base/error.h"
#include "core/base/ids.h"
#include "core/base/limits.h"
#include "core/base/time.h"
#include "core/namespace/api/images/entry_image.h"
#include "core/namespace/api/inode.h"

namespace dogfs::metadata {

// A later tree snapshot has a higher number, and no number is used twice. 0: the present.
using SnapshotNumber = uint64_t;

inline constexpr size_t kTreeSnapshotsMax = 4096;
inline constexpr size_t kSnapshotNameBytesMax = 63;
// Of one snapshot: so many firm holds, and as many that yield.
inline constexpr size_t kReaderHoldsMax = 128;
inline constexpr size_t kHoldsOfUserMax = 16;  // on all snapshots together
inline constexpr size_t kReaderNameBytesMax = 160;
// The leader counts these minutes one by one, so neither an outage nor a jump of a clock ends a
// hold.
inline constexpr uint32_t kHoldLapsesAfterMinutes = 5;
inline constexpr size_t kHoldTicketBytesMax = 64;
inline constexpr size_t kHeldBlocksPerEntry = 1000;
inline constexpr size_t kChangedFilesPerQuery = 32768;

// kInvalid unless the name has only letters, digits, '.', '_' and '-', and a letter or digit first.
Result<> check_snapshot_name(std::string_view name);
// Whether `path` is the directory `top`, or is below it.
bool is_at_or_below(std::string_view path, std::string_view top);

enum class SnapshotOrigin : uint8_t { kManual, kSchedule, kRestore, kBackup, kExport };
constexpr std::pair<SnapshotOrigin, SnapshotOrigin> choices(SnapshotOrigin) {
  return {SnapshotOrigin::kManual, SnapshotOrigin::kExport};
}

// A reader's lease on a snapshot. Any hold stops the cluster's own deletions.
struct ReaderHold {
  uint64_t id = 0;          // the reader's random choice; never sent in a listing
  std::string reader = {};  // for people, as in "restore of /data"
  std::string user = {};    // empty for an administrator or a gateway
  bool yields = false;      // the hold does not stop a client's DeleteTreeSnapshot
  uint32_t age = 0;         // the minutes that were counted since the last renewal; never sent
  void describe(auto& fields) {
    fields(1, "reader", reader, kReaderNameBytesMax);
    fields(2, "user", user, limits::kPathBytesMax);
    fields(3, "yields", yields);
  }
  auto fields(this auto& self) {
    return std::tie(self.id, self.reader, self.user, self.yields, self.age);
  }
  bool operator==(const ReaderHold&) const = default;
};

// Names the first reader and counts the others, as in "mount of /data and 2 more readers".
std::string readers_in_words(const std::vector<ReaderHold>& holds);

struct TreeSnapshot {
  SnapshotNumber number = 0;
  std::string name = {};   // unique among the snapshots of `path`
  std::string path = {};   // the directory's path when the snapshot was taken
  InodeId directory = {};  // 0: the snapshot is incomplete, and hidden from clients
  WallTime created = {};
  uint64_t clock = 0;  // the cluster's monotonic seconds when the snapshot was taken
  std::optional<WallTime> keep_until = {};
  SnapshotOrigin origin = SnapshotOrigin::kManual;
  uint32_t unsealed_files = 0;  // files whose open append block could not be sealed and is omitted
  // For the snapshot behind a metadata export: earlier snapshots that were deleted since, in order.
  // An import revives them, so their blocks stay. Stored in the root group, and never sent.
  std::vector<SnapshotNumber> deleted_since = {};
  // The monotonic seconds up to which KeepTreeSnapshot keeps it; 0: not extended. Never sent.
  uint64_t kept_to_clock = 0;
  std::vector<ReaderHold> holds = {};  // the firm holds first
  std::string ticket = {};  // only in a user's listing: the user's right to hold the snapshot
  void describe(auto& fields) {
    fields(1, "number", number);
    fields(2, "name", name, kSnapshotNameBytesMax);
    fields(3, "path", path, limits::kPathBytesMax);
    fields(4, "directory", directory);
    fields(5, "created", created);
    fields(6, "clock", clock);
    fields(7, "keep_until", keep_until);
    fields(8, "origin", origin);
    fields(9, "unsealed_files", unsealed_files);
    fields(120, "holds", holds, 2 * kReaderHoldsMax);
    fields(121, "ticket", ticket, kHoldTicketBytesMax);
  }
  bool operator==(const TreeSnapshot&) const = default;
};

// --- Operations ---

// The result of the leader's preparation of a snapshot, which it adds to CreateTreeSnapshot.
struct SnapshotCut {
  SnapshotNumber number = 0;  // a snapshot already begun in all groups; 0: begin it now
  InodeId directory = {};
  uint32_t unsealed_files = 0;
  void describe(auto& fields) {
    fields(1, "number", number);
    fields(2, "directory", directory);
    fields(3, "unsealed_files", unsealed_files);
  }
  bool operator==(const SnapshotCut&) const = default;
};

// Takes a snapshot of a directory. kNotFound; kPrecondition: the path names a file; kExists: the
// name is taken; kTooLarge: kTreeSnapshotsMax snapshots exist; kUnavailable: a group is down.
struct CreateTreeSnapshot {
  std::string path;
  std::string name;
  std::optional<WallTime> keep_until = {};
  SnapshotOrigin origin = SnapshotOrigin::kManual;
  std::optional<SnapshotCut> cut = {};  // the prepared snapshot, filled in by the leader
  void describe(auto& fields) {
    fields(1, "path", path, limits::kPathBytesMax);
    fields(2, "name", name, limits::kPathBytesMax);
    fields(3, "keep_until", keep_until);
    fields(4, "origin", origin);
    fields(5, "cut", cut);
  }
  bool operator==(const CreateTreeSnapshot&) const = default;
};

struct TreeSnapshotCreated {
  SnapshotNumber number = 0;
  WallTime created = {};
  uint32_t unsealed_files = 0;
  void describe(auto& fields) {
    fields(1, "number", number);
    fields(2, "created", created);
    fields(3, "unsealed_files", unsealed_files);
  }
  bool operator==(const TreeSnapshotCreated&) const = default;
};

// kNotFound; kDenied: before TreeSnapshot::keep_until; kPrecondition: a reader has a firm hold.
struct DeleteTreeSnapshot {
  SnapshotNumber number = 0;
  bool force = false;  // overrides holds, but not keep_until
  void describe(auto& fields) {
    fields(1, "number", number);
    fields(120, "force", force);
  }
  bool operator==(const DeleteTreeSnapshot&) const = default;
};

// Takes, renews or releases a reader's hold. A user's hold always yields. kNotFound: the snapshot
// is gone; kTooLarge: the snapshot or the user has too many holds.
struct HoldTreeSnapshot {
  SnapshotNumber number = 0;
  uint64_t id = 0;
  std::string reader = {};
  bool yields = false;
  bool releases = false;
  std::string ticket = {};  // as in TreeSnapshot
  void describe(auto& fields) {
    fields(1, "number", number);
    fields.fixed(2, "id", id);
    fields(3, "reader", reader, kReaderNameBytesMax);
    fields(4, "yields", yields);
    fields(5, "releases", releases);
    fields(6, "ticket", ticket, kHoldTicketBytesMax);
  }
  bool operator==(const HoldTreeSnapshot&) const = default;
};

inline constexpr int64_t kKeptSecondsMax = int64_t{100} * 366 * 86'400;

// Sets or extends TreeSnapshot::keep_until. kNotFound; kInvalid: the time is past, or more than
// kKeptSecondsMax ahead; kPrecondition: the snapshot is kept longer already.
struct KeepTreeSnapshot {
  SnapshotNumber number = 0;
  WallTime until = {};
  void describe(auto& fields) {
    fields(1, "number", number);
    fields(2, "until", until);
  }
  bool operator==(const KeepTreeSnapshot&) const = default;
};

// Snapshot maintenance that a leader proposes to its own group. A part that is repeated does no
// harm.
struct StepTreeSnapshots {
  std::optional<TreeSnapshot> begin = {};  // start preserving overwritten rows for this snapshot
  // Creates a snapshot as a client's request would. Like `remove`, only for the root group.
  std::optional<CreateTreeSnapshot> create = {};
  SnapshotNumber remove = 0;
  std::vector<uint64_t> forget = {};    // snapshots that were deleted, or will never be complete
  std::vector<std::string> prune = {};  // keys of preserved row versions that no snapshot needs
  // With `remove`: refuse unless the snapshot's schedule still gives it up at this trusted time.
  std::optional<WallTime> surplus_at = {};
  bool ages_holds = false;  // a minute has passed for the holds of all snapshots
  void describe(auto& fields) {
    fields(1, "begin", begin);
    fields(2, "create", create);
    fields(3, "remove", remove);
    fields(4, "forget", forget, 2 * kTreeSnapshotsMax);
    fields(5, "prune", prune, limits::kRemoveStepMax, limits::kPathBytesMax);
    fields(120, "surplus_at", surplus_at);
    fields(121, "ages_holds", ages_holds);
  }
  bool operator==(const StepTreeSnapshots&) const = default;
};

struct HeldBlock {
  BlockId block;
  uint64_t since = 0;  // BlockRow::held_since when the search for references began
  void describe(auto& fields) {
    fields(1, "block", block);
    fields(2, "since", since);
  }
  bool operator==(const HeldBlock&) const = default;
};

// Frees blocks that were kept for snapshots, once no snapshot in any metadata group refers to them.
struct FreeHeldBlocks {
  std::vector<HeldBlock> blocks;
  void describe(auto& fields) { fields(1, "blocks", blocks, kHeldBlocksPerEntry); }
  bool operator==(const FreeHeldBlocks&) const = default;
};

// The bytes that only one snapshot uses, without their parity or replicas.
struct ExclusiveBytes {
  SnapshotNumber snapshot = 0;
  uint64_t bytes = 0;
  void describe(auto& fields) {
    fields(1, "snapshot", snapshot);
    fields(2, "bytes", bytes);
  }
  bool operator==(const ExclusiveBytes&) const = default;
};

// How the snapshots in all metadata groups use one block.
struct SnapshotUse {
  BlockId block;
  uint64_t bytes = 0;                          // the bytes that snapshots use, and no file does
  std::vector<ExclusiveBytes> exclusive = {};  // by ascending snapshot
  uint64_t weakening = 0;    // not 0: the serial number of the weakening that was checked
  bool is_demanded = false;  // a snapshot forbids that weakening
  // From cluster version 20 on: the newest snapshot that was asked about the weakening.
  std::optional<SnapshotNumber> asked_until = {};
  void describe(auto& fields) {
    fields(1, "block", block);
    fields(2, "bytes", bytes);
    fields(3, "exclusive", exclusive, kTreeSnapshotsMax);
    fields(4, "weakening", weakening);
    fields(5, "is_demanded", is_demanded);
    fields(120, "asked_until", asked_until);
  }
  bool operator==(const SnapshotUse&) const = default;
};

// Stores a leader's counts in the rows of its blocks, and allows or defers their weakening.
struct RecordSnapshotUse {
  std::vector<SnapshotUse> blocks;
  void describe(auto& fields) { fields(1, "blocks", blocks, kHeldBlocksPerEntry); }
  bool operator==(const RecordSnapshotUse&) const = default;
};

// The metadata of a snapshot's file, or a part of it, which clients pass to CopyFromSnapshot.
struct SnapshotFilePart {
  std::string rows = {};  // encoded metadata, opaque to clients (rules/snapshots/file_parts.h)
  uint64_t next = 0;      // SnapshotFileQuery::from of the next part; 0: this part is the last
  void describe(auto& fields) {
    fields(1, "rows", rows, limits::kProposalBytesMax);
    fields(2, "next", next);
  }
  bool operator==(const SnapshotFilePart&) const = default;
};

// Makes a file that shares the blocks of a file in a snapshot. All parts but the last are answered
// with UploadStarted. Errors as of Copy; Reason::kWeakerBlocks: the bytes have to be copied.
struct CopyFromSnapshot {
  std::string path;
  bool no_replace = false;
  std::optional<InodeAttributes> attributes = {};
  SnapshotFilePart part = {};
  std::optional<FileHandle> upload = {};  // the upload that holds the earlier parts
  // At most one item, from cluster version 20 on. It replaces the first three fields.
  std::vector<RestoreEntry> restored = {};
  void describe(auto& fields) {
    fields(1, "path", path, limits::kPathBytesMax);
    fields(2, "no_replace", no_replace);
    fields(3, "attributes", attributes);
    fields(4, "part", part);
    fields(5, "upload", upload);
    fields(6, "restored", restored, 1);
  }
  bool operator==(const CopyFromSnapshot&) const = default;
};

// --- Queries ---

struct TreeSnapshotsQuery {
  SnapshotNumber after = 0;
  std::string name = {};  // not empty: only snapshots of this name
  void describe(auto& fields) {
    fields(1, "after", after);
    fields(2, "name", name, limits::kPathBytesMax);
  }
  bool operator==(const TreeSnapshotsQuery&) const = default;
};

struct TreeSnapshotListing {
  std::vector<TreeSnapshot> snapshots = {};  // the oldest first
  SnapshotNumber next = 0;                   // TreeSnapshotsQuery::after of the next page; 0: none
  void describe(auto& fields) {
    fields(1, "snapshots", snapshots, limits::kListPageMax);
    fields(2, "next", next);
  }
  bool operator==(const TreeSnapshotListing&) const = default;
};

// Asks the metadata group of `slot` for each snapshot's exclusive bytes in the group's blocks.
// kUnsupported below cluster version 19.
struct SnapshotSpaceQuery {
  uint32_t slot = 0;
  void describe(auto& fields) { fields(1, "slot", slot); }
  bool operator==(const SnapshotSpaceQuery&) const = default;
};

struct SnapshotSpace {
  std::vector<ExclusiveBytes> snapshots = {};
  uint32_t last_slot = 0;  // the last slot of the answering group
  void describe(auto& fields) {
    fields(1, "snapshots", snapshots, 2 * kTreeSnapshotsMax);
    fields(2, "last_slot", last_slot);
  }
  bool operator==(const SnapshotSpace&) const = default;
};

// Reads a file of a tree snapshot; needs Question::snapshot. Answered with a SnapshotFilePart.
struct SnapshotFileQuery {
  std::string path = {};
  std::optional<FileHandle> handle = {};  // identifies the file instead of `path`
  uint64_t from = 0;
  void describe(auto& fields) {
    fields(1, "path", path, limits::kPathBytesMax);
    fields(2, "handle", handle);
    fields(3, "from", from);
  }
  bool operator==(const SnapshotFileQuery&) const = default;
};

// The cursor of a search for changes across all metadata groups.
struct ChangesPosition {
  uint32_t first_slot = 0;
  std::string key = {};
  void describe(auto& fields) {
    fields(1, "first_slot", first_slot);
    fields(2, "key", key, limits::kPathBytesMax);
  }
  bool operator==(const ChangesPosition&) const = default;
};

// Lists a page of the changes below a directory, from Question::snapshot up to a later snapshot in
// which the same directory has that path.
struct SnapshotChangesQuery {
  std::string path;
  SnapshotNumber until = 0;
  ChangesPosition position = {};
  // If not empty: sorted file ids. The query then returns only their names in the directory.
  std::vector<uint64_t> files = {};
  void describe(auto& fields) {
    fields(1, "path", path, limits::kPathBytesMax);
    fields(2, "until", until);
    fields(3, "position", position);
    fields(4, "files", files, kChangedFilesPerQuery);
  }
  bool operator==(const SnapshotChangesQuery&) const = default;
};

enum class NameKind : uint8_t { kAbsent, kDirectory, kFile };
constexpr std::pair<NameKind, NameKind> choices(NameKind) {
  return {NameKind::kAbsent, NameKind::kFile};
}

struct SnapshotChange {
  std::string path;
  NameKind before = NameKind::kAbsent;
  NameKind after = NameKind::kAbsent;
  bool in_place = false;  // the same file or directory has other bytes or attributes
  InodeId unnamed = {};   // a changed file of unknown name; `path` is then its directory
  void describe(auto& fields) {
    fields(1, "path", path);
    fields(2, "before", before);
    fields(3, "after", after);
    fields(4, "in_place", in_place);
    fields(5, "unnamed", unnamed);
  }
  bool operator==(const SnapshotChange&) const = default;
};

// A page of differences between two snapshots. An added, removed or replaced directory stands for
// its whole subtree. Changes may repeat if a metadata group splits meanwhile.
struct SnapshotChanges {
  std::vector<SnapshotChange> changes = {};
  std::optional<ChangesPosition> next = {};
  void describe(auto& fields) {
    fields(1, "changes", changes, limits::kListPageMax);
    fields(2, "next", next);
  }
  bool operator==(const SnapshotChanges&) const = default;
};

}  // namespace dogfs::metadata
