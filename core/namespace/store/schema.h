#pragma once
// Keys and rows of the metadata tree, in the form that snapshots carry (drawn in README.md). Keys
// are big-endian and begin with the 16-bit slot, so that the rows of a slot are one range. Rows are
// canonical: a format version byte, then the fields; equal rows have equal bytes.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/error.h"
#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/namespace/api/commands.h"
#include "core/namespace/api/leases.h"
#include "core/namespace/api/queries.h"
#include "core/namespace/api/slots.h"
#include "core/namespace/store/posix_rows.h"
#include "core/namespace/store/snapshots/block_snapshots.h"
#include "core/placement/policy.h"

namespace dogfs::metadata {

inline constexpr InodeId kRootDirectory{1};

// The kind of a row, the byte behind the id in its key.
enum class Tag : char {
  kDirectory = 'A',
  kBlock = 'B',
  kSlot = 'C',
  kDentry = 'D',
  kRingKey = 'E',
  kFile = 'F',
  kShared = 'G',
  kKnown = 'H',
  kVersionId = 'I',
  kSchedule = 'J',
  kDirectoryLease = 'K',
  kLock = 'L',
  kTimes = 'M',
  kNode = 'N',
  kOutbox = 'O',
  kGroup = 'P',
  kCredit = 'Q',
  kReferrer = 'R',
  kSession = 'S',
  kTrust = 'T',
  kEvent = 'U',
  kSettings = 'V',
  kDecision = 'W',
  kTreeSnapshot = 'X',
  kOldRow = 'Y',
};

enum class OutboxKind : uint8_t {
  kGarbage = 1,     // a block whose shards are to be deleted
  kRemoveTree = 2,  // a directory taken out of the namespace, not yet taken apart
  kDropFile = 3,    // a file likewise, with many blocks or in another slot
};

namespace key {

std::string directory(InodeId directory);
std::string times(InodeId directory);
std::string dentry(InodeId directory, std::string_view name);
std::string file(FileHandle file);
std::string block(BlockId block);
std::string referrer(BlockId block, InodeId file);
std::string known(InodeId directory, const Sha256Digest& digest);
std::string version_id(InodeId directory, std::string_view name, std::string_view id);
std::string slot(Slot slot);
std::string session(ClientId client);
// Sorts behind its session's key.
std::string result(ClientId client, RequestId request);
std::string outbox(Slot slot, OutboxKind kind, uint64_t id);
std::string settings();
std::string node(NodeId node);
// The row with the empty name counts the changes of the others.
std::string trust(std::string_view name);
std::string ring_key(uint32_t id);

// The slot in which a client's session and results live.
Slot session_slot(ClientId client);

// What a key says of itself; nothing for bytes that are no key.
struct Parsed {
  uint64_t id = 0;  // directory, home, block, or the slot's id with counter 0
  Tag tag = Tag::kDirectory;
  std::string_view tail;
};
std::optional<Parsed> parse(std::string_view key);
std::string of(const Parsed& parsed);
// Of a key, or of its first nine bytes.
uint64_t id_of(std::string_view key);
inline Tag tag_of(std::string_view key) { return static_cast<Tag>(key[sizeof(uint64_t)]); }
// Of tails: the file of kFile and kReferrer; kind and id of kOutbox; client and request (0: the
// session itself) of kSession; the node of kNode; the digest of kKnown.
InodeId file_of(std::string_view tail);
Sha256Digest digest_of(std::string_view tail);
OutboxKind outbox_kind_of(std::string_view tail);
uint64_t outbox_id_of(std::string_view tail);
ClientId client_of(std::string_view tail);
RequestId request_of(std::string_view tail);

}  // namespace key

// The tree is being converted (rules/rewriting/conversions.h).
struct TreeConversion {
  uint64_t serial = 0;
  std::optional<uint64_t> bytes_per_second = {};
  std::vector<SlotRange> done = {};  // ascending, and apart from each other
  bool operator==(const TreeConversion&) const = default;
};

struct DirectoryRow {
  InodeId parent;  // 0 for the root and for a directory in removal
  std::optional<placement::Policy> policy;
  WallTime modified;
  Quota quota;
  InodeAttributes attributes;
  std::optional<uint64_t> block_bytes;
  std::optional<uint32_t> cell_bytes;
  std::optional<ContentMode> content_mode = std::nullopt;
  bool packs = false;  // the directory of packs (packs.h)
  std::optional<std::string> encryption_key = std::nullopt;
  std::optional<TreeConversion> conversion = std::nullopt;
  Layout layout() const { return {policy, block_bytes, cell_bytes, content_mode, encryption_key}; }
  void set_layout(const Layout& layout) {
    policy = layout.policy;
    block_bytes = layout.block_bytes;
    cell_bytes = layout.cell_bytes;
    content_mode = layout.content_mode;
    encryption_key = layout.encryption_key;
  }
  bool operator==(const DirectoryRow&) const = default;
};

struct DentryRow {
  EntryKind kind = EntryKind::kDirectory;
  InodeId id;
  InodeId home;                                   // of a file
  std::optional<Removal> removed = std::nullopt;  // of what was removed since kOriginsVersion
  std::optional<WallTime> noncurrent_since = std::nullopt;  // of a version with a hidden name
  FileHandle file() const { return {home, id}; }
  bool operator==(const DentryRow&) const = default;
};

enum class FileState : uint8_t {
  kSpan = 0,       // holds pieces of other files, as long as any names it (posix_rows.h)
  kUpload = 1,     // unlinked, held by a lease
  kPublished = 2,  // linked by exactly one dentry
  kDropped = 3,    // unlinked for good, named by an outbox row unless it awaits readers
};

struct Extent {
  uint64_t file_offset = 0;
  uint64_t length = 0;  // of an upload: as allocated
  BlockId block;
  uint64_t block_offset = 0;
  bool operator==(const Extent&) const = default;
};

struct FileRow {
  FileState state = FileState::kUpload;
  placement::Policy policy;
  WallTime modified;
  ClientId client;              // of the lease; 0 when there is none
  Epoch epoch;                  // likewise
  std::vector<Extent> extents;  // contiguous from where the content ends
  std::string content;          // the bytes of an inline file; the head of one that was appended to
  uint64_t changes = 0;         // since it was published
  InodeAttributes attributes;
  uint32_t appends = 0;      // append blocks that it was given so far: the ordinal of the last one
  BlockId last_append;       // of those that got any bytes; its row may be gone
  uint64_t block_bytes = 0;  // most of a block; 0: the cluster's
  uint32_t cell_bytes = 0;   // of blocks to be made; 0: the cluster's
  bool pack = false;         // packs.h
  uint64_t cuts = 0;         // of its end, since it was published: what was put behind differs
  std::optional<FileHandle> holds = std::nullopt;  // it is a hold on that file (rules/tree/pins.h)
  bool awaits_readers = false;                     // it is dropped, and held
  // Of an encrypted file. Its content or extents hold their stored bytes, one behind the other.
  std::vector<Segment> segments = {};
  // Of a file that was written in place. They say which bytes the content and the extents hold. An
  // encrypted file then has one empty segment, which names a key.
  std::vector<Piece> pieces = {};
  PosixRow posix = {};
  // How much `changes` has grown since the bytes last changed. The default ETag leaves that out.
  uint64_t attribute_changes = 0;

  // Absent: the row is no lease.
  std::optional<LeaseKind> lease() const {
    if (state != FileState::kUpload) return std::nullopt;
    if (holds) return epoch == kClaimEpoch ? LeaseKind::kClaim : LeaseKind::kPin;
    return epoch == kCopyEpoch ? LeaseKind::kCopy : LeaseKind::kUpload;
  }
  bool readable() const { return state == FileState::kPublished || awaits_readers; }
  uint64_t stored_length() const;  // of an upload: as allocated; without a block that is not sealed
  uint64_t length() const;         // the same, but plain bytes of an encrypted file
  bool is_inline() const { return extents.empty() && !content.empty() && pieces.empty(); }
  // As a name of the file shows it. The row of a hard link has no bytes of its own.
  uint64_t shown_length() const { return posix.link ? posix.link->length : length(); }
  FileHandle identity(FileHandle own) const { return posix.link ? posix.link->file : own; }
  uint64_t data_bytes() const;   // the length without the holes
  bool has_plain_bytes() const;  // a link's target counts as a name, not as bytes
  uint32_t block_count() const;  // as Attributes::blocks; not 0 for a file in pieces
  // The spans that its pieces name.
  std::vector<FileHandle> spans() const;
  // Its last block takes appends, or its length is being found out: that extent has length 0.
  bool unsealed() const;
  bool operator==(const FileRow&) const = default;
};

enum class BlockState : uint8_t {
  kOpen = 1,       // allocated, nothing known to be durable
  kSealed = 2,     // length and checksums fixed, at least min_shards durable
  kGarbage = 3,    // nothing refers to it; waits for its grace
  kOrdered = 4,    // chunk servers may delete its shards
  kAppending = 5,  // the last of a file, open for appends
  kSealing = 6,    // likewise, and its length is being found out
};

struct ShardRow {
  NodeId node;  // 0: unplaced, or (garbage) known to be deleted
  bool durable = false;
  // Was durable, and its server has found it damaged or missing; of a block that is not sealed: a
  // replica that was found damaged.
  bool lost = false;
  uint32_t checksum = 0;  // of a durable or lost shard: what it must be
  bool operator==(const ShardRow&) const = default;
};

// Where the bytes of a log, or of a block that is recoded, are being written to.
struct NextRow {
  Generation generation;
  uint64_t attempt = 0;
  std::vector<NodeId> nodes;  // one for each shard; 0: unplaced
  bool operator==(const NextRow&) const = default;
};

// A generation that is needed no more, until its shards are deleted.
struct FormerRow {
  Generation generation;
  bool ordered = false;  // chunk servers may delete its shards
  std::vector<ShardRow> shards;
  std::optional<uint64_t> clock = std::nullopt;  // as OutboxRow::clock; below kWasteVersion absent
  bool operator==(const FormerRow&) const = default;
};

// What a block of appends carries until it is converted and nothing of before is left.
// Any other block carries it while it is recoded, with ordinal 0 and its old policy as the target.
struct AppendRow {
  FileHandle file;  // that it was made for; of a sealed one others may have it
  uint32_t ordinal = 0;
  BlockId previous;  // last_append of the file when this was made
  uint64_t capacity = 0;
  placement::Policy target;        // that it is converted to
  uint32_t target_cell_bytes = 0;  // as BlockRow::cell_bytes
  Epoch epoch;
  uint64_t activation = 0;        // of the one life of its primary that may append; 0: none yet
  bool begun = false;             // every replica has begun its log: there may be records
  uint64_t claimed = 0;           // of a pack: up to here bytes are, or were, files'
  std::optional<NextRow> next;    // only of a sealed log
  std::vector<FormerRow> former;  // by generation
  // The length that every replica has, and beyond which no record was acknowledged. Absent if a
  // majority of the replicas owns that length (rules/blocks/open_logs.h).
  std::optional<uint64_t> acknowledged = {};
  bool is_log(Generation generation) const;
  // Of a generation that is no log.
  placement::Policy policy_of(Generation generation) const;
  bool operator==(const AppendRow&) const = default;
};

// Append logs are of this one; conversion gives higher ones.
inline constexpr Generation kLogGeneration{1};

struct BlockRow {
  BlockState state = BlockState::kOpen;
  placement::Policy policy;
  Generation generation;
  PlacementVersion placement_version;
  uint64_t length = 0;           // open: as allocated; unsealed: 0; sealed: of its bytes
  bool shared = false;           // its referrers are the rows of kReferrer; else one file has it
  bool pack = false;             // made for a pack, or split by a write: files have parts of it
  std::vector<ShardRow> shards;  // policy.width() of them
  uint32_t cell_bytes = 0;       // unit of striping; 0: the cluster's
  std::optional<AppendRow> append;
  std::optional<Sha256Digest> digest = std::nullopt;  // of its bytes; of garbage, forgotten
  InodeId known_in = {};  // the directory that knows it by its digest (KnownRow); 0: none
  bool disowned = false;  // somebody read bytes that have another digest: none knows it any more
  bool moved = false;     // of a pack: some of what files had in it was moved to another block
  // Of stand-in replicas (core/placement/stand_in.h): the storage policy to convert them to.
  std::optional<placement::Policy> stands_in_for = std::nullopt;

  // Not 0: the sealed block has no file, and waits until no tree snapshot needs it. The number
  // differs each time that the block loses its last file.
  uint64_t held_since = 0;
  // The mark of a conversion. A weaker mark waits until the files from this id on have agreed.
  std::optional<placement::Policy> converts_to = std::nullopt;
  std::optional<InodeId> unchecked_from = std::nullopt;
  // The top directory of the conversion that owns the mark (rules/rewriting/mark_owners.h).
  InodeId marked_by = {};

  BlockSnapshots snapshots = {};
  // Not 0: a writer began the block after this tree snapshot, so only later snapshots can have it.
  SnapshotNumber born_after = 0;

  // Whether the block keeps its storage policy, despite its mark, until some snapshots are deleted.
  bool is_deferred() const { return snapshots.wait && snapshots.wait->is_deferred; }
  // The counted bytes that only snapshots use. A file that has a whole block leaves no such byte.
  uint64_t snapshot_bytes() const {
    return state == BlockState::kSealed && (pack || held_since != 0) ? snapshots.bytes : 0;
  }
  bool is_garbage() const { return state == BlockState::kGarbage || state == BlockState::kOrdered; }
  bool unsealed() const { return state == BlockState::kAppending || state == BlockState::kSealing; }
  // Its shards are append logs; of a sealed block a durable one holds all its bytes.
  bool has_log() const { return append && append->is_log(generation); }
  bool is_to_be_recoded() const {
    if (stands_in_for && is_deferred()) return !has_log();
    return !has_log() && (converts_to || stands_in_for) && !unchecked_from;
  }
  // A weakening keeps its new shards while files and snapshots are asked again.
  bool awaits_conversion() const {
    return has_log() || (append && (is_to_be_recoded() || (snapshots.agreed && !is_deferred())));
  }
  // Whether the mark has outlived its conversion, because a snapshot needed the block.
  bool is_postponed() const {
    return converts_to && !marked_by && (is_deferred() || snapshots.postponed_by);
  }
  // The storage policy that it will have without its mark, and with it.
  placement::Policy unmarked_policy() const;
  placement::Policy destined_policy() const;
  // The weaker of those two, which a new file of the block can count on.
  placement::Policy assured_policy() const;
  // Of a pack, and what its files have of it can be moved to another: sealed, converted, and
  // nothing of before is left.
  bool compactable() const { return pack && state == BlockState::kSealed && !append; }
  uint32_t durable_shards() const;
  uint32_t lost_shards() const;
  // Bytes of the shards that are placed, as far as the row knows: each holds a k-th of the block.
  uint64_t placed_bytes() const;
  // Likewise of the former generations.
  uint64_t former_bytes() const;
  uint64_t former_shard_bytes(const FormerRow& former) const;
  bool operator==(const BlockRow&) const = default;
};

// That the file, which was made in `home`, refers to a shared block.
struct ReferrerRow {
  InodeId home;
  uint64_t bytes = 0;  // that it has in a block of a pack; 0 of other blocks
  // Not 0: a fingerprint of its ranges, which a copy may have too. Equal ranges count once.
  uint32_t ranges = 0;
  bool operator==(const ReferrerRow&) const = default;
};

// Under a digest, in a directory: the block with that content, for others to share.
struct KnownRow {
  BlockId block;
  bool operator==(const KnownRow&) const = default;
};

// Under a key's name and a version id that is not the version's sequence (hidden_names.h).
struct VersionIdRow {
  uint64_t sequence = 0;
  bool operator==(const VersionIdRow&) const = default;
};

struct SessionRow {
  Epoch epoch;
  RequestId acknowledged_below;
  uint32_t results = 0;  // result rows
  uint64_t holder = 0;   // as Clearance::holder; 0: it was opened without a key
  bool evicted = false;
  std::optional<MountRow> mount = {};
  bool operator==(const SessionRow&) const = default;
};

// kGarbage: since, waste, clock. kDropFile: home, waste, clock. kRemoveTree: nothing.
struct OutboxRow {
  LogIndex since;
  InodeId home;
  Waste waste = Waste::kUnsaid;
  uint64_t clock = 0;  // SettingsRow::trash_clock at that entry; 0 with kUnsaid
  bool operator==(const OutboxRow&) const = default;
};

// Counters of one slot, from which ids are made.
struct SlotRow {
  uint64_t next_inode = 2;  // 1 of slot 0 is the root
  uint64_t next_block = 1;
  uint64_t directories_made = 0;  // in directories of this slot; chooses the slot of the next one
  bool operator==(const SlotRow&) const = default;
};

struct SettingsRow {
  ClusterSettings settings;
  uint64_t trash_clock = 0;  // seconds counted while trash, garbage or a retention waited
  bool importing = false;
  uint64_t imported = 0;       // rows
  uint64_t checked_steps = 0;  // of the check of those that were imported
  uint64_t next_client = 1;
  uint32_t next_node = 0;
  Incarnation rolled_back_from{};    // as RecordRollback::seen; 0: no rollback is recorded
  uint32_t former_inline_bytes = 0;  // the largest inline size so far; 0: that is the present one
  bool serves_mounts = false;        // since EnableMounts
  // The most that a file may have inline: clients and files outlive a change of the size.
  uint32_t inline_bytes_accepted() const {
    return former_inline_bytes > 0 ? former_inline_bytes : settings.inline_bytes;
  }
  bool operator==(const SettingsRow&) const = default;
};

std::string encode(const DirectoryRow& row);
// A file in its home directory, as most are, needs no more than the counter of its id.
std::string encode(const DentryRow& row, InodeId directory);
// `compact_labels`: from kObjectRowsVersion on.
std::string encode(const FileRow& row, bool compact_labels = false);
std::string encode(const VersionIdRow& row);
std::string encode(const TimesRow& row);
std::string encode(const RingKey& row);
std::string encode(const BlockRow& row);
std::string encode(const ReferrerRow& row);
std::string encode(const KnownRow& row);
std::string encode(const SessionRow& row);
std::string encode(const OutboxRow& row);
std::string encode(const SlotRow& row);
std::string encode(const SettingsRow& row);

// kUnsupported for a format this build does not know, kCorrupt for bytes that are no such row.
template <class Row>
Result<Row> decode(std::string_view bytes);
template <>
Result<DirectoryRow> decode(std::string_view bytes);
template <>
Result<TimesRow> decode(std::string_view bytes);
template <>
Result<FileRow> decode(std::string_view bytes);
template <>
Result<BlockRow> decode(std::string_view bytes);
template <>
Result<ReferrerRow> decode(std::string_view bytes);
template <>
Result<KnownRow> decode(std::string_view bytes);
template <>
Result<VersionIdRow> decode(std::string_view bytes);
template <>
Result<SessionRow> decode(std::string_view bytes);
template <>
Result<OutboxRow> decode(std::string_view bytes);
template <>
Result<SlotRow> decode(std::string_view bytes);
template <>
Result<SettingsRow> decode(std::string_view bytes);
template <>
Result<RingKey> decode(std::string_view bytes);
Result<DentryRow> decode_dentry(std::string_view bytes, InodeId directory);

// The state of a file row, without decoding the rest; its bytes must be a file row.
FileState peek_file_state(std::string_view bytes);
placement::Policy peek_file_policy(std::string_view bytes);
bool peek_pin(std::string_view bytes);
// Likewise whether a dentry names a directory.
bool peek_directory_name(std::string_view bytes);
// Likewise whether it is a pack, and whether a directory row is that of packs.
bool peek_pack(std::string_view bytes);
bool peek_packs(std::string_view bytes);
// Likewise whether a block row has what blocks of appends carry, and whether it is of a pack.
BlockState peek_block_state(std::string_view bytes);
bool peek_append(std::string_view bytes);
bool peek_pack_block(std::string_view bytes);
// False: the block has no mark, and is no stand-in.
bool peek_recoding(std::string_view bytes);
// Of a file row: it has inline bytes and no extent; it was appended to; it was changed at all.
bool peek_only_inline(std::string_view bytes);
bool peek_appended(std::string_view bytes);
bool peek_changed(std::string_view bytes);
bool peek_held(std::string_view bytes);

}  // namespace dogfs::metadata
