#pragma once
// Reads of the metadata state machine and their answers: plain values, true at one applied index.
// Query and Answer are what clients send and get; the rest is for the leader's own loops.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/error.h"
#include "core/base/ids.h"
#include "core/base/limits.h"
#include "core/base/time.h"
#include "core/namespace/api/commands.h"
#include "core/namespace/api/leases.h"
#include "core/namespace/api/locations.h"
#include "core/namespace/api/objects/object_queries.h"
#include "core/namespace/api/posix/inode_queries.h"
#include "core/namespace/api/posix/lease_queries.h"
#include "core/namespace/api/space_counts.h"
#include "core/placement/cluster_map.h"
#include "core/placement/policy.h"

namespace dogfs::metadata {

enum class EntryKind : uint8_t { kDirectory = 1, kFile = 2 };
constexpr std::pair<EntryKind, EntryKind> choices(EntryKind) {
  return {EntryKind::kDirectory, EntryKind::kFile};
}

// The level of the path that sets each layout field: 0 for the cluster's initial defaults, 1 for
// the root, and n + 1 for the entry that the first n names lead to.
struct LayoutLevels {
  uint32_t policy = 0;
  uint32_t block_bytes = 0;
  uint32_t cell_bytes = 0;
  uint32_t content_mode = 0;
  uint32_t encryption_key = 0;
  bool operator==(const LayoutLevels&) const = default;
};

// The effective layout: of a file as it was created, or of new files in a directory.
struct LayoutInForce {
  placement::Policy policy;
  uint64_t block_bytes = 0;
  uint32_t cell_bytes = 0;
  ContentMode content_mode = ContentMode::kNone;  // for a file: its directory's current mode
  LayoutLevels from;
  std::string encryption_key = {};  // "": no encryption
  bool operator==(const LayoutInForce&) const = default;
};

struct Attributes {
  EntryKind kind = EntryKind::kDirectory;
  InodeId id;
  InodeId home;          // files only: the directory in which the file was created
  uint64_t length = 0;   // files only
  uint32_t blocks = 0;   // files only
  uint64_t changes = 0;  // files only: changes since publication; with `id`, the file's version
  WallTime modified;
  InodeAttributes inode;     // a listing includes only the requested labels
  placement::Policy policy;  // for a directory: the storage policy of new files in it
  // The file is being appended to, and continues past `length` in an open block. For the exact
  // length, locate that block and ask its primary.
  bool appending = false;
  uint64_t block_bytes = 0;  // the effective block size
  uint32_t cell_bytes = 0;
  ContentMode content_mode = ContentMode::kNone;
  LayoutLevels layout_from;
  std::optional<Removal> removed = std::nullopt;  // for a trash entry: its origin, if known
  std::string encryption_key = {};  // for a directory: the key of new files; "": no encryption
  std::optional<FileEncryption> encryption = {};  // files only
  // For a directory in a partitioned cluster: a routing hint to the groups that store its entries.
  std::optional<Elsewhere> names = {};
  FileType type = FileType::kRegular;
  std::string link_target = {};  // symbolic links only
  uint32_t more_names = 0;       // the file's additional hard links, which all have its id
  std::optional<InodeStatus> status = {};  // set only in listings for mounts
  FileVersion version() const { return {id, changes}; }
  bool is_inline() const { return kind == EntryKind::kFile && blocks == 0; }
  void describe(auto& fields) {
    fields(1, "kind", kind);
    fields(2, "id", id);
    fields(3, "home", home);
    fields(4, "length", length);
    fields(5, "blocks", blocks);
    fields(6, "modified", modified);
    fields(7, "policy", policy);
    fields(8, "changes", changes);
    fields.if_set(9, "inode", inode);
    fields(10, "appending", appending);
    fields(11, "block_bytes", block_bytes);
    fields(12, "cell_bytes", cell_bytes);
    fields(13, "policy_level", layout_from.policy);
    fields(14, "block_level", layout_from.block_bytes);
    fields(15, "cell_level", layout_from.cell_bytes);
    fields(16, "content_mode", content_mode);
    fields(17, "content_level", layout_from.content_mode);
    fields(18, "removed", removed);
    fields(30, "encryption_key", encryption_key, kKeyNameBytesMax);
    fields(31, "encryption_level", layout_from.encryption_key);
    fields(32, "encryption", encryption);
    fields(40, "type", type);
    fields(41, "link_target", link_target, limits::kPathBytesMax);
    fields(42, "more_names", more_names);
    fields(43, "status", status);
    fields(50, "names", names);
  }
  bool operator==(const Attributes&) const = default;
};

// The usage of a directory tree. Bytes are logical file lengths, however the files are stored.
struct Use {
  uint64_t bytes = 0;
  uint64_t entries = 0;  // files and directories
  // The remaining fields are not sent to clients.
  uint64_t locked = 0;         // files under object lock (rules/objects/locks.h)
  uint64_t versions = 0;       // noncurrent versions and delete markers; they are entries, too
  uint64_t keys = 0;           // S3 keys: current files, and explicitly created directories
  uint64_t plain = 0;          // files with unencrypted bytes
  uint64_t links = 0;          // further names of files with hard links
  uint64_t unfinished = 0;     // object versions that a writer still has open
  uint64_t version_bytes = 0;  // noncurrent part of `bytes`; only in a group's local sums
  bool operator==(const Use&) const = default;
};
inline constexpr uint64_t Use::* kUseMembers[] = {
    &Use::bytes, &Use::entries, &Use::locked,     &Use::versions,     &Use::keys,
    &Use::plain, &Use::links,   &Use::unfinished, &Use::version_bytes};

struct DirectoryUse {
  Use use;
  Quota quota;
  void describe(auto& fields) {
    fields(1, "bytes", use.bytes);
    fields(2, "entries", use.entries);
    fields(3, "quota", quota);
  }
  bool operator==(const DirectoryUse&) const = default;
};

struct ListEntry {
  std::string name;
  Attributes attributes;
  std::vector<ImageFound> image = {};  // the full metadata, in raw listings; a vector saves memory
  void describe(auto& fields) {
    fields(1, "name", name);
    fields(2, "attributes", attributes);
    fields(75, "image", image, 1);
  }
  bool operator==(const ListEntry&) const = default;
};

struct Listing {
  std::vector<ListEntry> entries;  // sorted bytewise by name
  bool more = false;               // more entries follow: query again after the last name
  void describe(auto& fields) {
    fields(1, "entries", entries, limits::kListPageMax);
    fields(2, "more", more);
  }
  bool operator==(const Listing&) const = default;
};

// A byte range of a block.
struct PackedRange {
  uint64_t offset = 0;
  uint64_t length = 0;
  auto operator<=>(const PackedRange&) const = default;
};

// The byte ranges that one file uses in a block shared by small files.
struct PackedFile {
  FileHandle file;
  std::vector<PackedRange> ranges;  // ascending, none twice
  void describe(auto& fields) {
    fields(1, "file", file);
    fields.ranges(2, "offsets", 3, "lengths", ranges, limits::kFileBlocksMax);
  }
  bool operator==(const PackedFile&) const = default;
};

// The location of a pack's block, and one page of the files that use it. `last` is the last file
// examined, even if that file is not in `files`.
struct BlockReferrers {
  LocatedBlock block;             // the location of the whole block
  std::vector<PackedFile> files;  // by id; at most limits::kReferrersPerAnswer
  InodeId last;
  bool more = false;  // more files follow: query again after `last`
  void describe(auto& fields) {
    fields(1, "block", block);
    fields(2, "files", files, limits::kReferrersPerAnswer);
    fields(3, "last", last);
    fields(4, "more", more);
  }
  bool operator==(const BlockReferrers&) const = default;
};

// Metadata groups exchange these counters by position, so add new members at the end.
struct Counters {
  uint64_t files = 0;        // linked files, and files in trees that are being removed
  uint64_t directories = 0;  // including the root
  uint64_t uploads = 0;      // open uploads
  uint64_t sessions = 0;
  uint64_t blocks = 0;                   // allocated or committed, not garbage
  uint64_t blocks_below_full_width = 0;  // committed blocks that lack a shard
  uint64_t garbage_blocks = 0;
  uint64_t garbage_bytes = 0;       // shard bytes awaiting deletion, including obsolete generations
  uint64_t append_blocks = 0;       // blocks in append logs: open, sealing or awaiting conversion
  uint64_t former_generations = 0;  // obsolete generations of live blocks, awaiting deletion
  uint64_t placed_bytes = 0;        // shard bytes of live blocks, excluding obsolete generations
  uint64_t pack_bytes = 0;          // total length of sealed packs (blocks shared by small files)
  uint64_t packed_bytes = 0;        // bytes that files use in blocks of packs, sealed or not
  uint64_t block_bytes = 0;         // total length of sealed live blocks, each counted once
  uint64_t known_blocks = 0;        // sealed blocks that are available for deduplication
  uint64_t stand_in_blocks = 0;     // temporarily replicated blocks that await erasure coding
  uint64_t held_bytes = 0;          // bytes of sealed blocks that only tree snapshots keep
  uint64_t old_rows = 0;            // old rows kept for tree snapshots, counting every group's copy
  uint64_t old_row_bytes = 0;
  uint64_t conversions = 0;        // trees being converted to their storage policies
  uint64_t converting_blocks = 0;  // blocks marked for another storage policy
  uint64_t converting_bytes = 0;
  bool operator==(const Counters&) const = default;
};

struct ClusterSettings {
  ClusterId cluster;  // 0: the cluster has not been created yet
  Incarnation incarnation;
  uint32_t cluster_version = 0;
  placement::Policy policy;
  uint64_t block_bytes = 0;
  uint32_t cell_bytes = 0;
  uint32_t inline_bytes = 0;   // files up to this size are stored in their inode
  uint64_t trash_seconds = 0;  // how long removed entries stay in the trash
  placement::StrategyKind strategy = placement::StrategyKind::kWeightedSpread;
  bool refuses_stand_ins = false;  // forbids temporary replicas in place of erasure coding
  bool operator==(const ClusterSettings&) const = default;
};

struct ClusterStatus {
  ClusterSettings settings;
  Counters counters;
  uint64_t file_bytes = 0;  // total logical length of all linked files
  MapVersion map_version;
  SpaceCounts space = {};
  void describe(auto& fields) {
    fields(1, "cluster", settings.cluster);
    fields(2, "incarnation", settings.incarnation);
    fields(3, "cluster_version", settings.cluster_version);
    fields(4, "policy", settings.policy);
    fields(5, "block_bytes", settings.block_bytes);
    fields(6, "cell_bytes", settings.cell_bytes);
    fields(7, "map_version", map_version);
    fields(8, "files", counters.files);
    fields(9, "directories", counters.directories);
    fields(10, "uploads", counters.uploads);
    fields(11, "sessions", counters.sessions);
    fields(12, "blocks", counters.blocks);
    fields(13, "blocks_below_full_width", counters.blocks_below_full_width);
    fields(14, "garbage_blocks", counters.garbage_blocks);
    fields(15, "garbage_bytes", counters.garbage_bytes);
    fields(16, "inline_bytes", settings.inline_bytes);
    fields(17, "trash_seconds", settings.trash_seconds);
    fields(18, "append_blocks", counters.append_blocks);
    fields(19, "former_generations", counters.former_generations);
    fields(20, "placed_bytes", counters.placed_bytes);
    fields(21, "pack_bytes", counters.pack_bytes);
    fields(22, "packed_bytes", counters.packed_bytes);
    fields(23, "file_bytes", file_bytes);
    fields(24, "block_bytes_used", counters.block_bytes);
    fields(25, "known_blocks", counters.known_blocks);
    fields(26, "strategy", settings.strategy);
    fields(60, "refuses_stand_ins", settings.refuses_stand_ins);
    fields(61, "stand_in_blocks", counters.stand_in_blocks);
    fields(62, "conversions", counters.conversions);
    fields(63, "converting_blocks", counters.converting_blocks);
    fields(64, "converting_bytes", counters.converting_bytes);
    fields(65, "held_bytes", counters.held_bytes);
    fields(66, "old_rows", counters.old_rows);
    fields(67, "old_row_bytes", counters.old_row_bytes);
    fields.if_set(90, "space", space);
  }
  bool operator==(const ClusterStatus&) const = default;
};

// --- Queries from clients ---

struct StatQuery {
  std::string path;
  void describe(auto& fields) { fields(1, "path", path, limits::kPathBytesMax); }
  bool operator==(const StatQuery&) const = default;
};

struct ListQuery {
  std::string path;
  std::string after;                     // the page starts after this name
  uint32_t limit = 0;                    // capped at limits::kListPageMax
  std::vector<std::string> labels = {};  // names of the labels to return with each entry
  // Set by mounts: the expected directory id, or else kNotFound. Entries then include their status.
  InodeId directory = {};
  // A raw listing, for administrators: it includes hidden names, and returns each entry's full
  // metadata (ImageFound) instead of attributes. The path may name a hidden directory.
  bool verbatim = false;
  void describe(auto& fields) {
    fields(1, "path", path, limits::kPathBytesMax);
    fields(2, "after", after, limits::kPathBytesMax);
    fields(3, "limit", limit);
    fields(4, "labels", labels, limits::kLabelsMax, limits::kLabelNameBytesMax);
    fields(5, "directory", directory);
    fields(75, "verbatim", verbatim);
  }
  bool operator==(const ListQuery&) const = default;
};

struct LocateQuery {
  std::string path;
  FileHandle file;  // used if `path` is empty
  uint64_t offset = 0;
  uint64_t length = UINT64_MAX;
  // For integrity checks: omit the damaged shards and replicas that a reader may still try.
  bool without_lost = false;
  Reading reading = Reading::kUnaware;
  Opening opening = {};  // how `file` was opened; required from users
  // The reader knows FileLocation::pieces and FileLocation::type. Other readers get kUnsupported
  // for files that need them.
  bool knows_pieces = false;
  uint64_t contents = 0;  // id of the content that the read began with; a pin may have kept it
  void describe(auto& fields) {
    fields(1, "path", path, limits::kPathBytesMax);
    fields(2, "file", file);
    fields(3, "offset", offset);
    fields(4, "length", length);
    fields(5, "without_lost", without_lost);
    fields(6, "knows_pieces", knows_pieces);
    fields.fixed(7, "contents", contents);
    fields(30, "reading", reading);
    fields.if_set(20, "opening", opening);
  }
  bool operator==(const LocateQuery&) const = default;
};

struct MapQuery {
  MapVersion since;
  void describe(auto& fields) { fields(1, "since", since); }
  bool operator==(const MapQuery&) const = default;
};

struct StatusQuery {
  void describe(auto&) {}
  bool operator==(const StatusQuery&) const = default;
};

// Asks for the usage of a directory tree, or of a single file.
struct UseQuery {
  std::string path;
  void describe(auto& fields) { fields(1, "path", path, limits::kPathBytesMax); }
  bool operator==(const UseQuery&) const = default;
};

// Lists the files that use a sealed, re-encoded block of small files, for compaction. kDenied: the
// query names a user. kNotFound: the block is gone, or garbage. kPrecondition: another kind of
// block.
struct ReferrersQuery {
  BlockId block;
  InodeId after;  // the page starts after this file
  void describe(auto& fields) {
    fields(1, "block", block);
    fields(2, "after", after);
  }
  bool operator==(const ReferrersQuery&) const = default;
};

// Locates a block for repair. Refused for users, and for garbage or append-log blocks.
struct BlockQuery {
  BlockId block;
  void describe(auto& fields) { fields(1, "block", block); }
  bool operator==(const BlockQuery&) const = default;
};

namespace detail {
using Queries = OneOf<void
#define QUERY(type, ...) , type
#include "core/namespace/api/operations/table.def"
                      >;
}  // namespace detail
struct Query : detail::Queries {
  using detail::Queries::OneOf;
  bool operator==(const Query& other) const { return equals(other); }
};
// A query with the identity of its caller, whose permissions are checked.
struct Question {
  Query query;
  std::optional<Asker> asker;
  std::optional<Route> route = std::nullopt;
  SnapshotNumber snapshot = 0;  // nonzero: read files and directories as of this tree snapshot
  void describe(auto& fields) {
    fields.one_of("query", query);
    fields(15, "asker", asker);
    fields(100, "route", route);
    fields(101, "snapshot", snapshot);
  }
  bool operator==(const Question&) const = default;
};

using placement::MapChanges;  // the answer to MapQuery
namespace detail {
using Answers = OneOf<void
#define ANSWER(type, ...) , type
#include "core/namespace/api/operations/table.def"
                      >;
}  // namespace detail
struct Answer : detail::Answers {
  using detail::Answers::OneOf;
  bool operator==(const Answer& other) const { return equals(other); }
};
using QueryResponse = Result<Answer>;

// The query's name for errors, traces and metrics, such as "stat".
std::string_view query_name(const Query& query);

// --- Types for the leader's background loops, which keep the timers ---

struct OpenUpload {
  FileHandle file;
  ClientId client;
  Epoch epoch;
  LeaseKind kind = LeaseKind::kUpload;
  bool operator==(const OpenUpload&) const = default;
};

struct OpenSession {
  ClientId client;
  Epoch epoch;
  bool operator==(const OpenSession&) const = default;
};

// Why a block became garbage. The reason decides how long its shards are kept.
enum class Waste : uint8_t {
  kUnsaid = 0,    // unknown: the block became garbage before kWasteVersion
  kMoved = 1,     // the block's bytes were moved, but an earlier export still refers to them here
  kRemoved = 2,   // the block's files were removed, replaced or truncated, or their lease expired
  kUnread = 3,    // the writer abandoned the block before it was ever readable
  kReserved = 4,  // allocated for compaction, and not yet put to use by MoveBytes
};

struct GarbageShard {
  uint32_t index = 0;
  NodeId node;
  Generation generation;
  uint64_t bytes = 0;  // for garbage: roughly the space that deleting the shard frees
  bool operator==(const GarbageShard&) const = default;
};

struct GarbageBlock {
  BlockId block;
  Generation generation;
  PlacementVersion placement_version;
  LogIndex since;  // the log entry that made the block garbage
  Waste waste = Waste::kUnsaid;
  std::optional<uint64_t> clock;     // the cluster's monotonic seconds at `since`, if known
  bool ordered = false;              // the deletion is committed, and may be sent to chunk servers
  std::vector<GarbageShard> shards;  // shards that may still exist
  bool operator==(const GarbageBlock&) const = default;
};

// An obsolete generation of a live block (OrderDeletion::former).
struct FormerBlock {
  FormerName name;
  PlacementVersion placement_version;  // the block's current placement version
  std::optional<uint64_t> clock;       // the cluster's monotonic seconds when it became obsolete
  bool ordered = false;              // the deletion is committed, and may be sent to chunk servers
  std::vector<GarbageShard> shards;  // shards that may still exist
  bool operator==(const FormerBlock&) const = default;
};

// A block with append logs, open or not.
struct AppendBlock {
  BlockId block;
  FileHandle file;  // the block's original file; other files may share a sealed block
  Generation generation;
  LocatedState state = LocatedState::kAppending;
  uint64_t activation = 0;           // 0: the primary has not activated the block yet
  bool damaged = false;              // at least one replica is damaged
  std::vector<GarbageShard> shards;  // the replicas; once sealed, only the complete replicas
  bool operator==(const AppendBlock&) const = default;
};

// The server on which a shard is to be rebuilt.
struct RepairShard {
  uint32_t index = 0;
  NodeId node;
  std::string address;
  bool proven = false;  // the row has a checksum against which the rebuilt shard is verified
  void describe(auto& fields) {
    fields(1, "index", index);
    fields(2, "node", node);
    fields(3, "address", address);
    fields(4, "proven", proven);
  }
  bool operator==(const RepairShard&) const = default;
};

// A repair that the leader assigns to the first server in `shards`. Safe to repeat or to drop.
struct RepairTask {
  BlockId block;
  PlacementVersion placement;  // the block's placement version when the repair was planned
  std::vector<RepairShard> shards;
  bool urgent = false;  // no redundancy is left: the repair goes first and never yields
  void describe(auto& fields) {
    fields(1, "block", block);
    fields(2, "placement_version", placement);
    fields(3, "shards", shards, SIZE_MAX);
    fields(4, "urgent", urgent);
  }
  bool operator==(const RepairTask&) const = default;
};

enum class AppendTaskKind : uint8_t {
  kSeal = 1,     // stop appends to the block, and fix its length
  kConvert = 2,  // re-encode the sealed block with its file's storage policy
};

// Work on an append block that the leader hands to one of its replicas, in replies to heartbeats.
// The task is safe to repeat, to run on two servers at once, or to drop.
struct AppendTask {
  FileHandle file;
  BlockId block;
  Generation generation;
  AppendTaskKind kind = AppendTaskKind::kSeal;
  void describe(auto& fields) {
    fields(1, "home", file.home);
    fields(2, "file", file.file);
    fields(3, "block", block);
    fields(4, "generation", generation);
    fields.any_value(5, "kind", kind);
  }
  bool operator==(const AppendTask&) const = default;
};

}  // namespace dogfs::metadata

DOGFS_AS_VARIANT(dogfs::metadata::Query);
DOGFS_AS_VARIANT(dogfs::metadata::Answer);
