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
  kLock = 'L',
  kTimes = 'M',
  kNode = 'N',
  kOutbox = 'O',
  kGroup = 'P',
  kCredit = 'Q',
  kReferrer = 'R',
  kSession = 'S',
  kTrust = 'T',
  kSettings = 'V',
  kDecision = 'W',
  kTreeSnapshot = 'X',
  kOldRow = 'Y',
};

enum class OutboxKind : uint8_t {
  kGarbage = 1,     // a block whose shards are to be deleted
  kRemoveTree = 2,  // an unlinked directory whose contents are not yet freed
  kDropFile = 3,    // an unlinked file that has many blocks, or is in another slot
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
// A result's key sorts after its session's key.
std::string result(ClientId client, RequestId request);
std::string outbox(Slot slot, OutboxKind kind, uint64_t id);
std::string settings();
std::string node(NodeId node);
// The key of a record of the trust state. The empty name holds the count of changes.
std::string trust(std::string_view name);
std::string ring_key(uint32_t id);

// The slot in which a client's session and results live.
Slot session_slot(ClientId client);

// The parts of a key. parse() returns nothing for a malformed key.
struct Parsed {
  uint64_t id = 0;  // the directory, block or slot that the row belongs to
  Tag tag = Tag::kDirectory;
  std::string_view tail;
};
std::optional<Parsed> parse(std::string_view key);
std::string of(const Parsed& parsed);
// Reads the id from a key, or from its first nine bytes.
uint64_t id_of(std::string_view key);
inline Tag tag_of(std::string_view key) { return static_cast<Tag>(key[sizeof(uint64_t)]); }
// These functions parse a key's tail: the file of kFile and kReferrer; kind and id of kOutbox;
// client and request (0: the session itself) of kSession; the node of kNode; the digest of kKnown.
InodeId file_of(std::string_view tail);
Sha256Digest digest_of(std::string_view tail);
OutboxKind outbox_kind_of(std::string_view tail);
uint64_t outbox_id_of(std::string_view tail);
ClientId client_of(std::string_view tail);
RequestId request_of(std::string_view tail);

}  // namespace key

// Marks a tree that is being converted to its storage policy (rules/rewriting/conversions.h).
struct TreeConversion {
  uint64_t serial = 0;
  std::optional<uint64_t> bytes_per_second = {};
  std::vector<SlotRange> done = {};  // the slots already converted; ascending and not adjacent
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
  bool packs = false;  // this is /.packs, which holds the containers of small files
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
  InodeId home;  // files only: the directory in which the file was created
  std::optional<Removal> removed = std::nullopt;  // set for trash entries, from kOriginsVersion on
  std::optional<WallTime> noncurrent_since = std::nullopt;  // set for a noncurrent version
  FileHandle file() const { return {home, id}; }
  bool operator==(const DentryRow&) const = default;
};

enum class FileState : uint8_t {
  kSpan = 0,       // not a file, but a reference-counted node of extent trees (posix_rows.h)
  kUpload = 1,     // unlinked, held by a lease
  kPublished = 2,  // linked by exactly one dentry
  kDropped = 3,    // unlinked for good; queued for deletion unless readers pin it
};

struct Extent {
  uint64_t file_offset = 0;
  uint64_t length = 0;  // in an upload: the allocated length
  BlockId block;
  uint64_t block_offset = 0;
  bool operator==(const Extent&) const = default;
};

struct FileRow {
  FileState state = FileState::kUpload;
  placement::Policy policy;
  WallTime modified;
  ClientId client;              // the lease's holder; 0 without a lease
  Epoch epoch;                  // the lease's epoch; 0 without a lease
  std::vector<Extent> extents;  // the file's block ranges, contiguous after its inline bytes
  std::string content;  // an inline file's bytes, or the inline head of a file that was appended to
  uint64_t changes = 0;  // number of changes since the file was published
  InodeAttributes attributes;
  uint32_t appends = 0;      // number of append blocks so far, and so the last block's ordinal
  BlockId last_append;       // the last append block that got any bytes; its row may be gone
  uint64_t block_bytes = 0;  // the maximum block size; 0: the cluster's default
  uint32_t cell_bytes = 0;   // the cell size of new blocks; 0: the cluster's default
  bool pack = false;         // the file is an internal container for small files (packs.h)
  uint64_t cuts = 0;         // the content generation: counts truncations since publication
  // For a reader's lease: the file that it keeps readable (rules/tree/pins.h).
  std::optional<FileHandle> holds = std::nullopt;
  bool awaits_readers = false;  // the file is dropped, but still pinned
  // The segments of an encrypted file. `content` or `extents` hold their stored bytes, in order.
  std::vector<Segment> segments = {};
  // For a file that was modified in place: its byte ranges, each mapped to a hole, `content`,
  // `extents` or a child row. An encrypted file then has one empty segment, which names its key.
  std::vector<Piece> pieces = {};
  PosixRow posix = {};

  // Returns nothing if the row is not a lease.
  std::optional<LeaseKind> lease() const {
    if (state != FileState::kUpload) return std::nullopt;
    if (holds) return epoch == kClaimEpoch ? LeaseKind::kClaim : LeaseKind::kPin;
    return epoch == kCopyEpoch ? LeaseKind::kCopy : LeaseKind::kUpload;
  }
  bool readable() const { return state == FileState::kPublished || awaits_readers; }
  uint64_t stored_length() const;  // excludes an unsealed block; for an upload: as allocated
  uint64_t length() const;         // like stored_length(), but in plaintext bytes
  bool is_inline() const { return extents.empty() && !content.empty() && pieces.empty(); }
  // The length to display. For a hard link, whose row has no bytes, it is the linked file's length.
  uint64_t shown_length() const { return posix.link ? posix.link->length : length(); }
  FileHandle identity(FileHandle own) const { return posix.link ? posix.link->file : own; }
  uint64_t data_bytes() const;   // the length without the holes
  bool has_plain_bytes() const;  // whether any data is unencrypted; symlink targets do not count
  uint32_t block_count() const;  // as stat reports it; never 0 for a file modified in place
  // The child rows in the file's extent tree.
  std::vector<FileHandle> spans() const;
  // Whether the file's last block is open for appends or is being sealed. That extent has length 0.
  bool unsealed() const;
  bool operator==(const FileRow&) const = default;
};

enum class BlockState : uint8_t {
  kOpen = 1,       // allocated, nothing known to be durable
  kSealed = 2,     // length and checksums fixed, at least min_shards durable
  kGarbage = 3,    // unreferenced, and in its grace period
  kOrdered = 4,    // chunk servers may delete its shards
  kAppending = 5,  // a file's last block, open for appends
  kSealing = 6,    // an append block whose final length is being determined
};

struct ShardRow {
  NodeId node;  // 0: the shard has no server, or is garbage that was deleted
  bool durable = false;
  // The shard was durable, but its server has found it damaged or missing. In an unsealed block:
  // the replica was found damaged.
  bool lost = false;
  uint32_t checksum = 0;  // the expected checksum of a durable or lost shard
  bool operator==(const ShardRow&) const = default;
};

// The target generation and servers of a block that is being converted or recoded.
struct NextRow {
  Generation generation;
  uint64_t attempt = 0;
  std::vector<NodeId> nodes;  // the server of each shard; 0: unplaced
  bool operator==(const NextRow&) const = default;
};

// An obsolete generation of a block, kept until its shards are deleted.
struct FormerRow {
  Generation generation;
  bool ordered = false;  // chunk servers may delete its shards
  std::vector<ShardRow> shards;
  std::optional<uint64_t> clock = std::nullopt;  // the trash clock when it became obsolete
  bool operator==(const FormerRow&) const = default;
};

// The extra state of an append block, kept until it is converted and its logs are deleted. Other
// blocks have this state while they are recoded, with ordinal 0 and their old policy as `target`.
struct AppendRow {
  FileHandle file;  // the block's original file; other files may share a sealed block
  uint32_t ordinal = 0;
  BlockId previous;  // the file's previous append block that got any bytes
  uint64_t capacity = 0;
  placement::Policy target;        // the storage policy that the block will be converted to
  uint32_t target_cell_bytes = 0;  // the cell size after conversion; 0: the cluster's default
  Epoch epoch;
  uint64_t activation = 0;  // identifies the only run of the primary that may append; 0: none yet
  bool begun = false;       // every replica has begun its log: there may be records
  uint64_t claimed = 0;     // end of the bytes that small files ever used; no seal may cut them off
  std::optional<NextRow> next;    // the running conversion, if any; only for a sealed block
  std::vector<FormerRow> former;  // obsolete generations that await deletion, oldest first
  bool is_log(Generation generation) const;
  // The storage policy of a generation that is not an append log.
  placement::Policy policy_of(Generation generation) const;
  bool operator==(const AppendRow&) const = default;
};

// The generation of append logs. Conversion creates higher generations.
inline constexpr Generation kLogGeneration{1};

struct BlockRow {
  BlockState state = BlockState::kOpen;
  placement::Policy policy;
  Generation generation;
  PlacementVersion placement_version;
  uint64_t length = 0;  // the allocated length if open, 0 if unsealed, the real length if sealed
  bool shared = false;  // kReferrer rows list the block's files; false: it has a single file
  bool pack = false;    // files use only ranges of the block, so its live bytes are counted
  std::vector<ShardRow> shards;  // has policy.width() elements
  uint32_t cell_bytes = 0;       // unit of striping; 0: the cluster's
  std::optional<AppendRow> append;
  // The SHA-256 of the block's bytes; cleared when the block becomes garbage.
  std::optional<Sha256Digest> digest = std::nullopt;
  InodeId known_in = {};  // the directory whose deduplication index has the block; 0: none
  bool disowned = false;  // a reader found a digest mismatch, so the block is never deduplicated
  bool moved = false;     // compaction has moved some files' bytes to another block
  // Set if the block is replicated only because too few servers were up: its intended policy.
  std::optional<placement::Policy> stands_in_for = std::nullopt;

  // Not 0: the sealed block has no file, and waits until no tree snapshot needs it. The number
  // differs each time that the block loses its last file.
  uint64_t held_since = 0;
  // The policy to convert to. If it is weaker, files from `unchecked_from` on must first allow it.
  std::optional<placement::Policy> converts_to = std::nullopt;
  std::optional<InodeId> unchecked_from = std::nullopt;

  bool is_garbage() const { return state == BlockState::kGarbage || state == BlockState::kOrdered; }
  bool unsealed() const { return state == BlockState::kAppending || state == BlockState::kSealing; }
  // Whether the shards are append logs. In a sealed block, each durable log has all the bytes.
  bool has_log() const { return append && append->is_log(generation); }
  bool is_to_be_recoded() const {
    return !has_log() && (converts_to || stands_in_for) && !unchecked_from;
  }
  bool awaits_conversion() const { return has_log() || (append && is_to_be_recoded()); }
  // The block's final storage policy without its pending conversion (`converts_to`), and with it.
  placement::Policy unmarked_policy() const;
  placement::Policy destined_policy() const;
  // The weaker of the block's policies with and without its pending conversion: safe to rely on.
  placement::Policy assured_policy() const;
  // Whether this is a pack's block whose live bytes can be moved: it is sealed and converted, and
  // its logs are deleted.
  bool compactable() const { return pack && state == BlockState::kSealed && !append; }
  uint32_t durable_shards() const;
  uint32_t lost_shards() const;
  // Bytes of the shards that are placed, as far as the row knows: each holds a k-th of the block.
  uint64_t placed_bytes() const;
  // Bytes of the placed shards of obsolete generations.
  uint64_t former_bytes() const;
  uint64_t former_shard_bytes(const FormerRow& former) const;
  bool operator==(const BlockRow&) const = default;
};

// Records that a file, which was made in `home`, refers to a shared block.
struct ReferrerRow {
  InodeId home;
  uint64_t bytes = 0;  // the bytes that the file uses in a partly used block; 0 for other blocks
  // A fingerprint of the file's ranges, or 0. Equal ranges, as of a copy, count as live only once.
  uint32_t ranges = 0;
  bool operator==(const ReferrerRow&) const = default;
};

// An entry of a directory's deduplication index: maps a digest to the block with that content.
struct KnownRow {
  BlockId block;
  bool operator==(const KnownRow&) const = default;
};

// Maps a name and a version id to the version's sequence, if they differ (hidden_names.h).
struct VersionIdRow {
  uint64_t sequence = 0;
  bool operator==(const VersionIdRow&) const = default;
};

struct SessionRow {
  Epoch epoch;
  RequestId acknowledged_below;
  uint32_t results = 0;  // the number of stored responses
  uint64_t holder = 0;   // identifies the key that opened the session; 0: no key
  bool evicted = false;
  std::optional<MountRow> mount = {};
  bool operator==(const SessionRow&) const = default;
};

// An entry of the deletion queue. kGarbage uses since, waste and clock; kDropFile uses home, waste
// and clock; other kinds use no field.
struct OutboxRow {
  LogIndex since;
  InodeId home;
  Waste waste = Waste::kUnsaid;
  uint64_t clock = 0;  // the trash clock when the entry was queued; 0 if `waste` is unknown
  bool operator==(const OutboxRow&) const = default;
};

// Counters of one slot, from which ids are made.
struct SlotRow {
  uint64_t next_inode = 2;  // counter 1 of slot 0 is the root directory
  uint64_t next_block = 1;
  uint64_t directories_made = 0;  // subdirectories created from this slot; picks the next slot
  bool operator==(const SlotRow&) const = default;
};

struct SettingsRow {
  ClusterSettings settings;
  uint64_t trash_clock = 0;  // monotonic seconds; runs while trash, garbage or retentions wait
  bool importing = false;
  uint64_t imported = 0;       // rows imported so far
  uint64_t checked_steps = 0;  // completed steps of the check of the imported rows
  uint64_t next_client = 1;
  uint32_t next_node = 0;
  Incarnation rolled_back_from{};    // after a metadata rollback: the newest incarnation seen
  uint32_t former_inline_bytes = 0;  // the largest inline size so far; 0: the current size
  bool serves_mounts = false;        // the cluster keeps the extra state that POSIX mounts need
  // The largest inline file accepted. Clients and files outlive a reduction of the inline size.
  uint32_t inline_bytes_accepted() const {
    return former_inline_bytes > 0 ? former_inline_bytes : settings.inline_bytes;
  }
  bool operator==(const SettingsRow&) const = default;
};

std::string encode(const DirectoryRow& row);
// Encodes an entry of `directory`. A file that was created there gets a shorter form of its id.
std::string encode(const DentryRow& row, InodeId directory);
// Encodes a file's row. `compact_labels` is allowed only from kObjectRowsVersion on.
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

// kUnsupported for a format this build does not know, kCorrupt for bytes that do not decode.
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
// Whether a dentry names a directory, without decoding the rest.
bool peek_directory_name(std::string_view bytes);
// Whether a file row is a pack, and whether a directory row is /.packs, without decoding the rest.
bool peek_pack(std::string_view bytes);
bool peek_packs(std::string_view bytes);
// A block's state, whether it has an AppendRow, and whether it is a pack's, without full decoding.
BlockState peek_block_state(std::string_view bytes);
bool peek_append(std::string_view bytes);
bool peek_pack_block(std::string_view bytes);
// A quick test on an encoded block row: false means that the block does not await re-encoding.
bool peek_recoding(std::string_view bytes);
// Whether a file row has only inline bytes, was appended to, or was changed, without decoding it.
bool peek_only_inline(std::string_view bytes);
bool peek_appended(std::string_view bytes);
bool peek_changed(std::string_view bytes);
bool peek_held(std::string_view bytes);

}  // namespace dogfs::metadata
