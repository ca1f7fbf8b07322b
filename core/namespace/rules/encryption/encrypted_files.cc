#include "core/namespace/rules/encryption/encrypted_files.h"

#include <algorithm>
#include <utility>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/path.h"
#include "core/namespace/rules/objects/key_place.h"
#include "core/namespace/rules/objects/request_checks.h"
#include "core/namespace/rules/tree/trash.h"
#include "core/namespace/store/access/features.h"

namespace dogfs::metadata {
namespace {

// An encrypted segment takes as much space in a file's row as this many extents.
constexpr size_t kExtentsPerSegment = 5;

enum class KeyOwnerKind : uint8_t { kNone, kRing, kCustomer };

KeyOwnerKind key_owner_kind_of(const FileRow& row) {
  if (row.segments.empty()) return KeyOwnerKind::kNone;
  return row.segments.front().key.by_customer() ? KeyOwnerKind::kCustomer : KeyOwnerKind::kRing;
}

// Whether both paths have their encryption from the same directory. The trash inherits the
// encryption of the root, wherever its files came from.
bool stays_in_encrypted_directory(const Tables& tables, const Rename& operation,
                                  const Resolved& from, const Resolved& to) {
  const std::string_view root = directory_at_level(operation.to, to.layout.from.encryption_key);
  if (!operation.from.starts_with("/.trash/"))
    return root == directory_at_level(operation.from, from.layout.from.encryption_key);
  return returns_from_trash(tables, operation);
}

// Refuses a tree with unencrypted files, or with hard links, which may lead to unencrypted files.
Result<> check_tree_is_encrypted(const Tables& tables, InodeId tree, std::string_view path) {
  if (!has_admission(tables) || tables.layout(tree).encryption_key == "") return {};
  const Use use = tables.use(tree);
  if (use.plain == 0 && use.links == 0) return {};
  return fail(Code::kPrecondition,
              "the files in {} {} an encrypted directory; get them, and put them there",
              shown(path),
              use.plain > 0 ? "would stay unencrypted in" : "have hard links, which cannot enter");
}

// Refuses a rename onto an empty directory with its own encryption key, which would be lost.
Result<> check_encryption_stays(const Tables& tables, const Rename& operation, const Resolved& to) {
  if (!to.entry || to.entry->kind != EntryKind::kDirectory ||
      tables.layout(to.entry->id).encryption_key.value_or("").empty())
    return {};
  return fail(Code::kPrecondition,
              "{} is encrypted by a policy of its own, which would be lost; move the files into "
              "it, or remove it first",
              shown(operation.to));
}

}  // namespace

bool is_for_encrypted_directory(const Tables& tables, const PutInline& put) {
  if (put.object) {
    const ObjectName& name = put.object->name;
    const auto found = find_key(tables, {.bucket = {name.bucket.name}, .key = name.key});
    return found && found->outcome == ObjectOutcome::kDone &&
           !layout_at(tables, found->place).encryption_key.empty();
  }
  const auto names = parse_path(put.path);
  if (!names) return false;
  InodeId directory = kRootDirectory;
  bool encrypted = false;
  for (const std::string_view name : *names) {
    if (const auto& own = tables.layout(directory).encryption_key) encrypted = !own->empty();
    const auto below = tables.dentry(directory, name);
    if (!below || below->kind != EntryKind::kDirectory) break;
    directory = below->id;
  }
  return encrypted;
}

Result<PutBytes> bytes_of_put(const Tables& tables, const LayoutInForce& layout,
                              const std::optional<KeyReference>& key, uint64_t stored_bytes,
                              std::string_view path) {
  if (!key) {
    if (stored_bytes > 0 && !layout.encryption_key.empty()) return unencrypted_put_error(path);
    return PutBytes{.length = stored_bytes, .segments = {}};
  }
  const auto length = plain_bytes_of(stored_bytes);
  if (!length) return fail(Code::kInvalid, "{} bytes are no whole encrypted frames", stored_bytes);
  if (key->seed.size() != kKeySeedBytes || (!key->by_customer() && !tables.ring_key(key->ring_key)))
    return fail(Code::kInvalid, "{} is encrypted with a key that the ring lacks", shown(path));
  return PutBytes{.length = *length,
                  .segments = {{.key = *key, .length = *length, .written = *length}}};
}

Result<> check_encrypted_for(const LayoutInForce& layout, const FileRow& row,
                             std::string_view path) {
  if (layout.encryption_key.empty() || !row.has_plain_bytes()) return {};
  return unencrypted_file_error(path);
}

// Old plaintext files may move within their encrypted directory, and return to it from the trash.
Result<> check_encrypted_move(const Tables& tables, const Rename& operation, const Resolved& from,
                              const Resolved& to) {
  const bool strict = tables.settings().settings.cluster_version >= kKeyReplacementVersion;
  if (strict) TRY_VOID(check_encryption_stays(tables, operation, to));
  if (to.layout.encryption_key.empty()) return {};
  if (strict && stays_in_encrypted_directory(tables, operation, from, to)) return {};
  const DentryRow& moved = *from.entry;
  if (moved.kind == EntryKind::kDirectory)
    TRY_VOID(check_tree_is_encrypted(tables, moved.id, operation.from));
  if (!from.layout.encryption_key.empty() && (!strict || moved.kind == EntryKind::kDirectory))
    return {};
  if (moved.removed && moved.removed->path == operation.to) return {};
  if (moved.kind == EntryKind::kFile)
    return check_encrypted_for(to.layout, *tables.file(moved.file()), operation.from);
  if (tables.layout(moved.id).encryption_key || tables.use(moved.id).entries == 0) return {};
  return fail(Code::kPrecondition,
              "the files in {} would stay unencrypted in an encrypted directory; get them, and put "
              "them there",
              shown(operation.from));
}

Result<> check_plain_appends(const LayoutInForce& layout, const FileRow& row,
                             std::string_view path) {
  if (row.pack || (layout.encryption_key.empty() && row.segments.empty())) return {};
  return fail(Code::kPrecondition,
              "records cannot be appended to {}: it is encrypted, or its directory is, and the "
              "place of a record is chosen too late for encryption. Use an unencrypted directory",
              shown(path));
}

Result<> join_segments(FileRow& row, const FileRow& added) {
  if (row.stored_length() == 0 && (added.length() > 0 || row.segments.empty())) {
    row.segments = added.segments;
    return {};
  }
  if (added.length() == 0) return {};
  if (key_owner_kind_of(row) != key_owner_kind_of(added))
    return fail(Code::kPrecondition,
                "files that are not encrypted in the same way cannot be joined without moving "
                "bytes; get them and put them again as one");
  row.segments.insert(row.segments.end(), added.segments.begin(), added.segments.end());
  return {};
}

Result<> check_segment_count(const FileRow& row) {
  const size_t count = row.segments.size();
  if (count == 0 || (row.extents.size() + kExtentsPerSegment * count <= limits::kFileBlocksMax &&
                     row.content.size() <= limits::kInlineBytesMax))
    return {};
  return fail(Code::kTooLarge, "the encrypted file would have too many pieces: {}, in {} blocks",
              count, row.extents.size());
}
static_assert(limits::kFileBlocksMax / kExtentsPerSegment <= kSegmentsMax);
static_assert(limits::kPartsMax * (kExtentsPerSegment + 1) <= limits::kFileBlocksMax);
static_assert(limits::kInlineBytesMax / stored_bytes_of(1) <= kSegmentsPerLocation);
static_assert(limits::kBlocksPerLocation <= kSegmentsPerLocation);

// The first segment stays in any case: it says how an empty file is encrypted.
uint64_t truncate_segments(FileRow& row, uint64_t length) {
  if (row.segments.empty()) return length;
  uint64_t stored = 0;
  size_t kept = 0;
  while (kept == 0 || length > 0) {
    Segment& segment = row.segments[kept++];
    segment.length = std::min(segment.length, length);
    length -= segment.length;
    stored += segment.stored_bytes();
  }
  row.segments.resize(kept);
  return stored;
}

bool segments_match_length(const FileRow& row) {
  if (row.segments.empty() || !row.readable() || !row.pieces.empty()) return true;
  uint64_t stored = 0;
  for (const Segment& segment : row.segments) stored += segment.stored_bytes();
  return stored == row.stored_length() && !row.unsealed();
}

std::optional<FileEncryption> encryption_of(const Tables& tables, const FileRow& row) {
  if (row.segments.empty()) return std::nullopt;
  const KeyReference& key = row.segments.front().key;
  return FileEncryption{key, tables.ring_key(key.ring_key).value_or(RingKey()).name};
}

PackedRange stored_range(const FileRow& row, PackedRange plain) {
  const uint64_t end = plain.offset + std::min(plain.length, UINT64_MAX - plain.offset);
  uint64_t first = row.stored_length();
  uint64_t last = 0;
  uint64_t offset = 0;
  uint64_t stored = 0;
  for (const Segment& segment : row.segments) {
    if (offset >= end) break;
    if (plain.offset >= offset && plain.offset - offset < segment.length)
      first = stored + kSegmentHeaderBytes +
              (plain.offset - offset) / kPlainFrameBytes * kStoredFrameBytes;
    last = stored + segment.stored_through(std::min(segment.length, end - offset));
    offset += segment.length;
    stored += segment.stored_bytes();
  }
  return {.offset = first, .length = last - std::min(first, last)};
}

void add_segments(const FileRow& row, FileLocation& location) {
  const auto& blocks = location.blocks;
  const uint64_t begin = blocks.empty() ? 0 : blocks.front().file_offset;
  const uint64_t end = blocks.empty() ? std::max<uint64_t>(1, row.content.size())
                                      : blocks.back().file_offset + blocks.back().length;
  LocatedSegment next;
  for (const Segment& segment : row.segments) {
    if (next.stored_offset >= end || location.segments.size() == kSegmentsPerLocation) break;
    if (begin == 0 || next.stored_offset + segment.stored_bytes() > begin)
      location.segments.push_back({segment, next.offset, next.stored_offset});
    next.offset += segment.length;
    next.stored_offset += segment.stored_bytes();
  }
}

}  // namespace dogfs::metadata
