#include "core/namespace/rules/snapshots/file_parts.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <tuple>
#include <utility>

#include "core/namespace/api/path.h"
#include "core/namespace/rules/blocks/garbage.h"
#include "core/namespace/rules/blocks/packs.h"
#include "core/namespace/rules/encryption/encrypted_files.h"
#include "core/namespace/rules/objects/locks.h"
#include "core/namespace/rules/objects/object_names.h"
#include "core/namespace/rules/posix/data_ranges.h"
#include "core/namespace/rules/posix/hard_links.h"
#include "core/namespace/rules/posix/piece_tree.h"
#include "core/namespace/rules/rewriting/moves.h"
#include "core/namespace/rules/tree/admission.h"
#include "core/namespace/rules/tree/destination.h"
#include "core/namespace/rules/tree/pins.h"
#include "core/namespace/rules/tree/resolve.h"
#include "core/namespace/store/access/features.h"
#include "core/namespace/store/access/id_allocation.h"
#include "core/namespace/store/groups/packing.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {
namespace {

constexpr size_t kExtentsOfFilePart = 256;
// Marks a position as an offset in the stored bytes. Unlike an extent's index, it survives a move.
constexpr uint64_t kStoredOffsetBit = uint64_t{1} << 63;

struct PackedFilePart {
  struct Bytes {
    FileHandle holder;  // the file or span that held these bytes in the snapshot
    std::string row;    // the range, encoded as a file row with only extents or one piece
    auto fields(this auto& self) { return std::tie(self.holder, self.row); }
  };
  std::string path;
  std::string head;  // the file's encoded row, without its extents and pieces
  bool in_pieces = false;
  uint64_t from = 0;  // a byte offset if `in_pieces` or with kStoredOffsetBit; else an index
  std::vector<Bytes> bytes;
  auto fields(this auto& self) {
    return std::tie(self.path, self.head, self.in_pieces, self.from, self.bytes);
  }
};

struct FilePart {
  PackedFilePart packed;
  FileRow head;
  std::vector<DataRange> data_ranges;  // set if the file was modified in place
  std::vector<Extent> extents;
  std::map<BlockId, FileHandle> holders;
};

void append_extents_to(FileRow& row, const std::vector<Extent>& extents) {
  for (Extent extent : extents) {
    extent.file_offset = row.stored_length();
    row.extents.push_back(extent);
  }
}

// The fields that a copy takes from its source's row, without the references to blocks.
FileRow head_of_copy(const FileRow& row) {
  return {.state = FileState::kPublished,
          .policy = row.policy,
          .modified = row.modified,
          .content = row.pieces.empty() ? row.content : "",
          .attributes = row.attributes,
          .block_bytes = row.block_bytes,
          .cell_bytes = row.cell_bytes,
          .segments = row.segments,
          .posix = {.type = row.posix.type, .device = row.posix.device}};
}

// Adds the file's next batch of extents to `part`. Returns where the next part begins, or 0.
uint64_t add_extents_to_part(FileHandle file, const FileRow& row, PackedFilePart& part) {
  const size_t first = std::min<uint64_t>(part.from, row.extents.size());
  const auto taken = std::span(row.extents).subspan(first);
  const auto count = static_cast<ptrdiff_t>(std::min(taken.size(), kExtentsOfFilePart));
  FileRow bytes{.state = FileState::kPublished, .policy = row.policy};
  append_extents_to(bytes, {taken.begin(), taken.begin() + count});
  part.bytes.push_back({file, encode(bytes)});
  return taken.size() > kExtentsOfFilePart ? first + kExtentsOfFilePart : 0;
}

// Like add_extents_to_part(), with positions that count the bytes of the extents.
uint64_t add_stored_bytes_to_part(FileHandle file, const FileRow& row, PackedFilePart& part) {
  uint64_t at = row.content.size() + (part.from & ~kStoredOffsetBit);
  FileRow bytes{.state = FileState::kPublished, .policy = row.policy};
  for (const Extent& extent : row.extents) {
    const uint64_t end = extent.file_offset + extent.length;
    if (end <= at || bytes.extents.size() == kExtentsOfFilePart) continue;
    append_extents_to(bytes,
                      {{0, end - at, extent.block, extent.block_offset + at - extent.file_offset}});
    at = end;
  }
  part.bytes.push_back({file, encode(bytes)});
  return at < row.stored_length() ? (at - row.content.size()) | kStoredOffsetBit : 0;
}

uint64_t add_pieces_to_part(const Tables& view, FileHandle file, const FileRow& row,
                            PackedFilePart& part) {
  uint64_t end = std::min(part.from, row.length());
  size_t weight = 0;
  size_t content = 0;
  const auto add = [&](FileHandle holder, uint64_t offset, const DataRange& data_range) {
    FileRow bytes{.state = FileState::kPublished, .policy = row.policy};
    store_pieces(bytes, {&data_range, 1});
    part.bytes.push_back({holder, encode(bytes)});
    end = offset + data_range.length();
    weight += data_range.weight();
    content += data_range.content.size();
    return weight < kExtentsOfFilePart && content < limits::kInlineBytesMax;
  };
  visit_data_ranges(view, file, row, {end, row.length() - end}, add);
  return end < row.length() ? end : 0;
}

std::unexpected<Error> damaged_file_part() {
  return fail(Code::kInvalid, "the request does not describe a file of a snapshot; copy it again");
}

Result<FilePart> read_file_part(const SnapshotFilePart& sent) {
  auto packed = unpack<PackedFilePart>(sent.rows);
  const auto head = packed ? decode<FileRow>(packed->head) : fail(packed.error());
  if (!head || !parse_path(packed->path) || packed->bytes.size() > kExtentsOfFilePart)
    return damaged_file_part();
  FilePart part{*std::move(packed), head_of_copy(*head), {}, {}, {}};
  for (const auto& [holder, encoded] : part.packed.bytes) {
    const auto row = decode<FileRow>(encoded);
    if (!row || row->pieces.size() != (part.packed.in_pieces ? 1 : 0)) return damaged_file_part();
    for (const Extent& extent : row->extents) {
      if (extent.length == 0) return damaged_file_part();
      part.extents.push_back(extent);
      part.holders[extent.block] = holder;
    }
    if (!part.packed.in_pieces) continue;
    if (!pieces_match_extents(*row) || !row->spans().empty()) return damaged_file_part();
    for (DataRange& data_range : data_ranges_of(*row))
      part.data_ranges.push_back(std::move(data_range));
  }
  return part;
}

Result<> check_file_part(const Tables& tables, const FilePart& part) {
  const FileRow& head = part.head;
  const auto is_known = [&](const KeyReference& key) {
    return key.by_customer() || tables.ring_key(key.ring_key);
  };
  const bool is_regular = head.posix.type == FileType::kRegular;
  bool sound =
      std::ranges::all_of(head.segments, is_known, &Segment::key) &&
      part.extents.size() <= limits::kSharedPerEntry &&
      (tables.settings().serves_mounts || (head.posix == PosixRow() && !part.packed.in_pieces)) &&
      (is_regular || (part.extents.empty() && !part.packed.in_pieces)) &&
      (!is_regular || !head.segments.empty() ||
       head.content.size() <= tables.settings().inline_bytes_accepted());
  if (part.packed.in_pieces) sound = sound && head.length() == 0 && segments_match_length(head);
  for (const DataRange& data_range : part.data_ranges)
    sound =
        sound && (data_range.piece.sealed ? is_known(data_range.piece.sealed->key)
                                          : head.segments.empty() || !data_range.piece.has_bytes());
  return sound ? Result<>() : damaged_file_part();
}

// Checks that the blocks can still be shared. An unshared block does not record its file, but while
// snapshots exist it cannot change files, so its row from the snapshot must still have it.
Result<> check_blocks_of_part(const Tables& tables, const FilePart& part) {
  std::map<FileHandle, ReferredBlocks> present;
  for (const Extent& extent : part.extents) {
    const auto block = tables.block(extent.block);
    if (!block || block->is_garbage())
      return fail(Code::kNotFound, ErrorReason::kNoSnapshot,
                  "the snapshot was deleted while {} was copied out of it",
                  shown(part.packed.path));
    const uint64_t end = block->unsealed() ? block->append->claimed : block->length;
    if (block->state == BlockState::kOpen || extent.length > end ||
        extent.block_offset > end - extent.length)
      return damaged_file_part();
    if (block->shared) continue;
    const FileHandle holder = part.holders.at(extent.block);
    if (!present.contains(holder))
      present.emplace(holder, tables.file(holder).value_or(FileRow()).extents);
    if (!present.at(holder).contains(extent.block))
      return fail(Code::kPrecondition, ErrorReason::kWeakerBlocks,
                  "the blocks of {} cannot be shared; get the file, and put it",
                  shown(part.packed.path));
  }
  return {};
}

// The copy's row with this part added. A file in pieces gets the part's bytes later.
Result<FileRow> row_with_part(const Tables& tables, const EntryContext& entry,
                              const CopyFromSnapshot& operation, const FilePart& part) {
  const auto upload = operation.upload ? tables.file(*operation.upload) : part.head;
  if (operation.upload &&
      (!upload || upload->lease() != LeaseKind::kCopy || upload->client != entry.client))
    return fail(Code::kUnavailable, "the copy to {} took too long; try again",
                shown(operation.path));
  FileRow row = part.head;
  row.policy = upload->policy;
  if (part.packed.in_pieces) {
    std::tie(row.content, row.extents, row.segments, row.pieces) =
        std::tie(upload->content, upload->extents, upload->segments, upload->pieces);
    if (row.length() != part.packed.from ||
        row.length() + length_of(part.data_ranges) > limits::kFileBytesMax)
      return damaged_file_part();
    return row;
  }
  append_extents_to(row, upload->extents);
  append_extents_to(row, part.extents);
  const bool has_offset =
      has_snapshot_references(tables) && (part.packed.from & kStoredOffsetBit) != 0;
  const uint64_t copied =
      has_offset ? upload->stored_length() | kStoredOffsetBit : upload->extents.size();
  if (!upload->pieces.empty() || copied != part.packed.from ||
      row.extents.size() > limits::kFileBlocksMax ||
      (operation.part.next == 0 && !segments_match_length(row)))
    return damaged_file_part();
  return row;
}

Result<> admit_file_part(const Tables& tables, const Destination& to, const FilePart& part) {
  FileRow added = part.head;
  append_extents_to(added, part.extents);
  for (const DataRange& data_range : part.data_ranges) added.pieces.push_back(data_range.piece);
  auto admitted = admit_shared(tables, to.layout(), added, added.extents, part.packed.path);
  if (admitted) return {};
  return fail(Code::kPrecondition, ErrorReason::kWeakerBlocks, "{}", admitted.error().message);
}

// Shares the part's blocks, and stores the copy as an upload. `row` gets all content so far.
void take_blocks_of_part(Tables& tables, const EntryContext& entry, FileHandle file, FileRow& row,
                         const FilePart& part) {
  for (const auto& [id, holder] : part.holders) {
    BlockRow block = *tables.block(id);
    if (!block.shared) share_block(tables, id, holder, holder);
    if (std::exchange(block.held_since, 0) != 0) tables.put(id, block);
    if (part.packed.in_pieces) continue;
    share_block(tables, id, holder, file);
    note_packed(tables, file, row, id, true);
    note_copied(tables, holder, id);
  }
  FileRow upload{.state = FileState::kUpload,
                 .policy = row.policy,
                 .modified = entry.wall,
                 .client = entry.client,
                 .epoch = kCopyEpoch};
  if (!part.packed.in_pieces) {
    append_extents_to(upload, row.extents);
    return tables.put(file, upload);
  }
  PieceTree tree(tables, entry, file, row, false);
  if (!part.data_ranges.empty()) tree.replace(row.length(), part.data_ranges);
  tree.store({});
  row.cuts = 0;
  std::tie(upload.content, upload.extents, upload.segments, upload.pieces) =
      std::tie(row.content, row.extents, row.segments, row.pieces);
  tables.put(file, upload);
  tree.settle(Waste::kRemoved);
}

}  // namespace

QueryResponse answer_query(const Tables& view, const SnapshotFileQuery& query) {
  if (view.store().shown_snapshot() == nullptr)
    return fail(Code::kInvalid, "the query for a file of a snapshot names no snapshot");
  std::optional<FileHandle> file = query.handle;
  if (!file) {
    TRY(place, resolve(view, query.path));
    if (place.entry && place.entry->kind == EntryKind::kDirectory)
      return fail(Code::kPrecondition, ErrorReason::kIsDirectory, "{} is a directory, not a file",
                  shown(query.path));
    follow_link(view, place);
    if (place.entry) file = place.entry->file();
  }
  const auto row = file ? view.file(*file) : std::nullopt;
  if (!row || !row->readable() || row->posix.link)
    return fail(Code::kNotFound, "the snapshot has no file {}", shown(query.path));
  PackedFilePart part{.path = parse_path(query.path) ? query.path : "/",
                      .head = encode(head_of_copy(*row), true),
                      .in_pieces = !row->pieces.empty(),
                      .from = query.from,
                      .bytes = {}};
  const bool has_offset = (query.from & kStoredOffsetBit) != 0;
  if (!part.in_pieces && query.from != 0 && has_offset != has_snapshot_references(view))
    return fail(Code::kNotFound, ErrorReason::kNoSnapshot,
                "the cluster was upgraded while {} was copied out of a snapshot; copy it again",
                shown(part.path));
  const auto add_extents =
      has_snapshot_references(view) ? add_stored_bytes_to_part : add_extents_to_part;
  const uint64_t next =
      part.in_pieces ? add_pieces_to_part(view, *file, *row, part) : add_extents(*file, *row, part);
  return SnapshotFilePart{pack(part), next};
}

std::vector<BlockId> blocks_of_part(const SnapshotFilePart& part) {
  std::vector<BlockId> blocks;
  if (const auto read = read_file_part(part);
      read && read->extents.size() <= limits::kSharedPerEntry)
    for (const auto& [block, holder] : read->holders) blocks.push_back(block);
  return blocks;
}

Response apply(Tables& tables, const EntryContext& entry, const CopyFromSnapshot& operation) {
  if (entry.asker != nullptr)
    return fail(Code::kDenied, "user {} may not share the blocks of a snapshot; copy its bytes",
                shown(entry.asker->user));
  TRY(part, read_file_part(operation.part));
  if (!operation.restored.empty() && !operation.upload &&
      RestoredPlace::relabel(tables, entry, operation.restored.front()))
    return Done{};
  const std::optional<Keep> no_keep;
  const std::optional<ObjectWrite> no_object;
  const auto condition =
      operation.no_replace ? PublishCondition::kIfAbsent : PublishCondition::kOverwrite;
  TRY(to,
      operation.restored.empty()
          ? Destination::find(tables, entry, {operation.path, condition, {}}, no_keep, no_object)
          : Destination::of_restore(tables, entry, operation.restored.front(), no_keep));
  TRY_VOID(check_file_part(tables, part));
  drop_foreign_acl(part.packed.path, operation.path, part.head);
  forget_upload(part.packed.path, part.head);
  TRY(attributes,
      to.attributes(tables, entry,
                    operation.attributes.value_or(without_lock(tables, part.head.attributes)),
                    Destination::Origin::kSnapshot));
  TRY(row, row_with_part(tables, entry, operation, part));
  for (const RestoreEntry& restored : operation.restored)
    if (restored.image.type != row.posix.type || !restored.image.holes.empty())
      return damaged_file_part();
  TRY_VOID(check_blocks_of_part(tables, part));
  TRY_VOID(admit_file_part(tables, to, part));
  TRY_VOID(to.check_room(tables));
  TRY_VOID(to.check_growth(tables, entry, row.length() + length_of(part.data_ranges)));
  const bool is_last = operation.part.next == 0;
  if (!is_last && !operation.upload && !can_add_lease(tables, LeaseKind::kCopy))
    return fail(Code::kUnavailable, "too many files are being written or held; try again later");
  if (is_last) TRY_VOID(to.prepare(tables, entry));

  const FileHandle file =
      operation.upload ? *operation.upload : allocate_file(tables, to.home(), to.name());
  // Recompute the storage policy, because the blocks may have been re-encoded since the snapshot.
  if (row.policy.is_weaker_than(to.layout().policy)) row.policy = to.layout().policy;
  row.policy = weakest_policy(tables, row.policy, part.extents);
  take_blocks_of_part(tables, entry, file, row, part);
  if (!is_last) return UploadStarted{.file = file, .epoch = kCopyEpoch, .policy = row.policy};
  row.attributes = std::move(attributes);
  if (tables.settings().serves_mounts) row.posix.changed = entry.wall;
  raise_policy(tables, to.layout().policy, row);
  Reply linked = to.link(tables, entry, file, std::move(row));
  for (const Extent& extent : part.extents)
    if (extent.length < tables.block(extent.block)->length)
      note_truncated_block(tables, extent.block, file);
  return linked;
}

}  // namespace dogfs::metadata
