#include "core/namespace/rules/posix/write_payload.h"

#include "core/namespace/rules/blocks/garbage.h"
#include "core/namespace/rules/blocks/packs.h"
#include "core/namespace/rules/blocks/uploads.h"
#include "core/namespace/rules/encryption/encrypted_files.h"
#include "core/namespace/rules/posix/inodes.h"
#include "core/namespace/rules/tree/admission.h"
#include "core/namespace/rules/tree/layouts.h"
#include "core/namespace/rules/tree/pins.h"
#include "core/namespace/store/access/features.h"

namespace dogfs::metadata {
namespace {

Result<uint64_t> bytes_in_ranges(const std::vector<FileRange>& ranges) {
  uint64_t bytes = 0;
  uint64_t end = 0;
  for (const FileRange& range : ranges) {
    if (range.length == 0 || range.offset < end || range.offset > limits::kFileBytesMax ||
        range.length > limits::kFileBytesMax)
      return fail(Code::kInvalid, "the ranges of a write are empty, too large or out of order");
    end = range.end();
    bytes += range.length;
  }
  return bytes;
}

}  // namespace

Result<WritePayload> WritePayload::find(const Tables& tables, const EntryContext& entry,
                                        const WriteInode& operation, const FileRow& row,
                                        const WriteLayout& layout) {
  const ContentChange& change = *operation.bytes;
  TRY(bytes, bytes_in_ranges(change.ranges));
  const int kinds = int{!change.content.empty()} + int{change.packed.has_value()} +
                    int{change.upload.has_value()} + int{change.copied.has_value()};
  if (kinds != int{bytes > 0} || (change.copied && change.ranges.size() > 1))
    return fail(Code::kInvalid, "a write has one payload for its ranges, and a copy one range");
  if (operation.key && operation.key->by_customer())
    return fail(Code::kInvalid, "a write in place cannot use a customer's key");
  // Validate the encryption key even for a write without bytes, since the row may still store it.
  TRY_VOID(bytes_of_put(tables, {}, operation.key, 0, operation.inode.opening.path));

  WritePayload out(change);
  const bool needs_key = !layout.key_name.empty();
  if (bytes == 0) return out;
  if (change.copied) {
    TRY_VOID(out.find_copied(tables, entry, layout));
  } else if (needs_key && !operation.key) {
    out.obstacle_ = Obstacle::kNeedsKey;
  } else {
    TRY_VOID(out.find_stored(tables, entry, operation, row, layout));
    if (out.obstacle_ == Obstacle::kNone && length_of(out.data_ranges_) != bytes)
      return fail(Code::kInvalid, "the ranges of a write have {} bytes, and its payload has {}",
                  bytes, length_of(out.data_ranges_));
  }
  return out;
}

Result<> WritePayload::find_stored(const Tables& tables, const EntryContext& entry,
                                   const WriteInode& operation, const FileRow& row,
                                   const WriteLayout& layout) {
  FileRow stored{.content = change_.content};
  if (const auto& packed = change_.packed) {
    if (packed->length == 0 || packed->length > limits::kPackedBytesMax)
      return fail(Code::kInvalid, "{} bytes cannot be packed", packed->length);
    if (!check_packed(tables, *packed, layout.policy)) obstacle_ = Obstacle::kNeedsBlocks;
    stored.extents = {{0, packed->length, packed->block, packed->block_offset}};
  } else if (change_.upload) {
    TRY(upload, held_upload(tables, entry, *change_.upload, Epoch(1)));
    uploaded_ = upload.extents;
    if (has_admission(tables) && upload.policy.is_weaker_than(layout.policy))
      obstacle_ = Obstacle::kNeedsBlocks;
    TRY(committed, committed_extents(tables, upload));
    stored.extents = std::move(committed);
  } else {
    // Inline bytes are allowed only if the whole file stays within the inline size.
    const uint64_t end = (change_.at_end ? row.length() : 0) + ranges_.back().end();
    if (std::max(end, change_.length.value_or(row.length())) >
        tables.settings().inline_bytes_accepted())
      obstacle_ = Obstacle::kNeedsBlocks;
  }
  TRY(bytes, bytes_of_put(tables, {}, operation.key, stored.stored_length(),
                          operation.inode.opening.path));
  stored.segments = std::move(bytes.segments);
  data_ranges_ = data_ranges_of(stored);
  return {};
}

Result<> WritePayload::find_copied(const Tables& tables, const EntryContext& entry,
                                   const WriteLayout& layout) {
  const bool needs_key = !layout.key_name.empty();
  const InodeName& name = change_.copied->source;
  TRY(source, find_open_file(tables, entry.asker, name));
  if (source.is_stale() || source.row.unsealed()) {
    obstacle_ = source.is_stale() ? Obstacle::kStale : Obstacle::kAppending;
    return {};
  }
  TRY_VOID(check_open_access(entry.asker, source.row, Access::kRead, name.opening.path));
  const FileRange range{std::min(change_.copied->offset, source.row.length()), ranges_[0].length};
  size_t weight = 0;
  visit_data_ranges(
      tables, name.file, source.row, range, [&](auto holder, uint64_t at, auto whole) {
        const uint64_t begin = std::max(at, range.offset);
        DataRange part = whole.part(begin - at, std::min(at + whole.length(), range.end()) - begin);
        part.shorten_to_weight(limits::kPiecesPerCopy);
        const bool is_cut = begin + part.length() < at + whole.length();
        const bool unfit = part.piece.sealed ? part.piece.sealed->key.by_customer()
                                             : needs_key && part.piece.has_bytes();
        // Refuse to share inline bytes, which would bloat the metadata of a large file.
        if (unfit || !part.content.empty()) obstacle_ = Obstacle::kCrossDevice;
        if (weakest_policy(tables, layout.policy, part.extents) != layout.policy)
          obstacle_ = Obstacle::kCrossDevice;
        weight += part.weight();
        data_ranges_.push_back(std::move(part));
        holders_.push_back(holder);
        return !is_cut && weight < limits::kPiecesPerCopy;
      });
  ranges_[0].length = length_of(data_ranges_);
  if (data_ranges_.empty()) ranges_.clear();
  return {};
}

void WritePayload::take(Tables& tables, BlockTransfer& blocks) const {
  for (size_t i = 0; i < holders_.size(); ++i) blocks.lends(holders_[i], data_ranges_[i].extents);
  if (const auto& packed = change_.packed) {
    claim_packed(tables, *packed);
    blocks.lends(packed->pack, data_ranges_.front().extents);
  }
  if (!change_.upload) return;
  blocks.note_previous_extents(*change_.upload, uploaded_);
  tables.erase(key::file(*change_.upload));
}

}  // namespace dogfs::metadata
