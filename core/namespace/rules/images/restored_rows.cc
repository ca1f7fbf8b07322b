#include "core/namespace/rules/images/restored_rows.h"

#include <algorithm>
#include <span>

#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/objects/lock_labels.h"
#include "core/namespace/api/path.h"
#include "core/namespace/rules/blocks/garbage.h"
#include "core/namespace/rules/objects/locks.h"
#include "core/namespace/rules/objects/versions.h"
#include "core/namespace/rules/posix/piece_tree.h"
#include "core/namespace/rules/tree/permissions.h"

namespace dogfs::metadata {
namespace {

constexpr uint64_t kRestoredSequenceMax = uint64_t{1} << 62;

bool has_valid_holes(const EntryImage& image) {
  uint64_t end = 0;
  for (const FileRange& hole : image.holes) {
    if (hole.length == 0 || hole.offset < end || hole.offset > image.length ||
        hole.length > image.length - hole.offset)
      return false;
    end = hole.end();
  }
  return image.length <= limits::kFileBytesMax;
}

bool has_valid_segments(const EntryImage& image) {
  uint64_t length = 0;
  for (const Segment& segment : image.customer_segments) {
    if (!segment.key.by_customer() || segment.key.seed.size() != kKeySeedBytes ||
        segment.length > segment.written ||
        segment.written > limits::kBlockBytesMax * limits::kFileBlocksMax)
      return false;
    length += segment.length;
  }
  return image.customer_segments.empty() || (length == image.length && image.holes.empty());
}

bool has_valid_type(const EntryImage& image) {
  if ((image.type == FileType::kSymlink) == image.target.empty() || image.target.contains('\0') ||
      (image.device != 0 && image.type < FileType::kCharacterDevice))
    return false;
  return image.type == FileType::kRegular ||
         (image.length == image.target.size() && image.holes.empty() &&
          image.customer_segments.empty());
}

bool has_valid_version(const RestoreEntry& restored) {
  const Labels& labels = restored.image.attributes.labels;
  const std::string id = find_label(labels, LabelKind::kXattr, kVersionLabel).value_or("null");
  const bool is_noncurrent = restored.sequence != 0;
  if (restored.image.is_directory) return !is_noncurrent;
  return !id.empty() && id.size() <= limits::kVersionIdBytesMax && !id.contains('\0') &&
         restored.sequence <= kRestoredSequenceMax &&
         is_noncurrent == restored.image.noncurrent_since.has_value() &&
         (is_noncurrent || !has_label(labels, kMarkerLabel));
}

// Interleaves `data`, from file offset `begin`, with holes. Bisection keeps the work near linear.
void spread_around_holes(const std::vector<DataRange>& data, uint64_t begin,
                         std::span<const FileRange> holes, std::vector<DataRange>& out) {
  if (holes.empty()) {
    out.insert(out.end(), data.begin(), data.end());
    return;
  }
  const size_t middle = holes.size() / 2;
  uint64_t before = holes[middle].offset - begin;
  for (const FileRange& hole : holes.first(middle)) before -= hole.length;
  spread_around_holes(data_ranges_in(data, {0, before}), begin, holes.first(middle), out);
  out.push_back({{.kind = PieceKind::kHole, .length = holes[middle].length}});
  spread_around_holes(data_ranges_in(data, {before, length_of(data) - before}), holes[middle].end(),
                      holes.subspan(middle + 1), out);
}

}  // namespace

Result<> check_image(const Tables& tables, const RestoreEntry& restored) {
  const EntryImage& image = restored.image;
  if (!has_valid_holes(image) || !has_valid_segments(image) || !has_valid_type(image) ||
      !has_valid_version(restored) || !is_utf8(restored.fingerprint))
    return fail(Code::kInvalid, "the image of {} contradicts itself", shown(restored.path));
  if (tables.settings().serves_mounts ||
      !(image.needs_mounts() || restored.step == RestoreStep::kLink))
    return {};
  return fail(Code::kPrecondition, "{} needs a cluster that serves mounts", shown(restored.path));
}

Result<InodeAttributes> restored_attributes(const Tables& tables, const EntryContext& entry,
                                            const EntryImage& image) {
  InodeAttributes asked = image.attributes;
  if (const auto retention = retention_of(asked.labels))
    set_label(asked.labels, LabelKind::kXattr, kRetainLabel,
              RetentionRequest{retention->mode, retention->until, retention->until}.label().value);
  return attributes_of_new_file(tables, entry, std::move(asked), kObjectLabelBounds);
}

Result<PutBytes> restored_bytes(const Tables& tables, const LayoutInForce& layout,
                                const RestoreEntry& restored,
                                const std::optional<KeyReference>& key, uint64_t stored_bytes) {
  const EntryImage& image = restored.image;
  Result<PutBytes> bytes = PutBytes{stored_bytes, image.customer_segments};
  if (image.customer_segments.empty())
    bytes = bytes_of_put(tables, layout, key, stored_bytes, restored.path);
  if (!bytes) return bytes;
  if (bytes->length != image.data_bytes() || (key && image.type != FileType::kRegular))
    return fail(Code::kInvalid, "{} has {} bytes of data, and its image has {}",
                shown(restored.path), bytes->length, image.data_bytes());
  bytes->length = image.length;
  return bytes;
}

void insert_holes(Tables& tables, const EntryContext& entry, FileHandle file, FileRow& row,
                  const std::vector<FileRange>& holes) {
  std::vector<DataRange> spread;
  spread_around_holes(data_ranges_of(row), 0, holes, spread);
  PieceTree tree(tables, entry, file, row, false);
  tree.replace(0, std::move(spread));
  tree.store({});
  tables.put(file, row);
  tree.settle(Waste::kRemoved);
}

void drop_for_restore(Tables& tables, const EntryContext& entry, InodeId directory,
                      std::string_view name, const DentryRow& named) {
  const FileRow before = *tables.file(named.file());
  unlink_name(tables, directory, name, named);
  drop_file(tables, entry, slot_of(directory), named.file());
  const FileHandle file = before.identity(named.file());
  auto row = before.posix.is_linked() ? tables.file(file) : std::nullopt;
  if (!row) return;
  row->posix.changed = before.posix.changed;
  tables.put(file, *row);
  update_links(tables, file, *row);
}

void preserve_object_lock(const Labels& old, RestoreMode mode, Labels& labels) {
  if (!counts_as_locked(old)) return;
  const auto is_fixed = [](const Label& label) {
    return label.kind == LabelKind::kHeader && label.name != kEtagLabel;
  };
  std::erase_if(labels, is_fixed);
  for (const Label& label : old)
    if (is_fixed(label)) set_label(labels, label.kind, label.name, label.value);
  if (has_legal_hold(old) && mode != RestoreMode::kMirror)
    set_label(labels, LabelKind::kXattr, kLegalHoldLabel, "ON");
  const auto before = retention_of(old);
  if (!before || before->released) return;
  const RetentionLabel asked = retention_of(labels).value_or(*before);
  const RetentionLabel kept{std::max(before->mode, asked.mode),
                            std::max(before->until, asked.until),
                            std::max(before->clock, asked.clock)};
  set_label(labels, LabelKind::kXattr, kRetentionLabel, kept.label().value);
}

}  // namespace dogfs::metadata
