#include "core/namespace/store/access/object_rows.h"

#include <algorithm>

#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/slots.h"
#include "core/namespace/store/access/features.h"
#include "core/namespace/store/access/id_allocation.h"
#include "core/namespace/store/groups/shared_marks.h"
#include "core/namespace/store/hidden_names.h"
#include "core/namespace/store/stored_rows.h"

namespace dogfs::metadata {
namespace {

// The stripe slot nearest to `slot`. Halving splits keep both in one group down to a stripe's size.
Slot nearest_stripe_slot(SlotRange stripes, Slot slot) {
  const uint64_t offset = std::clamp(slot.value, stripes.first, stripes.last) - stripes.first;
  const uint64_t stripe = (2 * offset + 1) * stripe_count(stripes) / (2 * uint64_t{stripes.size()});
  return middle_of_stripe(stripes, stripe);
}

}  // namespace

std::optional<NamedDentry> find_noncurrent(const Tables& tables, InodeId directory,
                                           std::string_view name, uint64_t sequence) {
  const KeyInterval keys{key::dentry(directory, version_name(name, sequence)),
                         key::dentry(directory, version_name(name, 0)) + '\0'};
  if (RowGuard* guard = tables.store().guard())
    guard->read_first(keys, SlotRange::of(slot_of_name(tables, directory, name)));
  return tables.unguarded().entry_among(directory, keys);
}

std::optional<VersionIdRow> find_version_id(const Tables& tables, InodeId directory,
                                            std::string_view name, std::string_view id) {
  return decode_found<VersionIdRow>(
      tables.store().guarded_find(key::version_id(directory, name, id)));
}

void put_version_id(Tables& tables, InodeId directory, std::string_view name, std::string_view id,
                    const VersionIdRow& row) {
  tables.store().write(key::version_id(directory, name, id), encode(row));
}

ObjectPresence objects_below(const Tables& tables, InodeId directory) {
  if (tables.store().shown_snapshot() != nullptr) return {true, true};  // unknown in snapshots
  if (RowGuard* guard = tables.store().guard()) guard->read_holding(directory);
  return ObjectPresence::of(tables.unguarded().usage().below(directory));
}

std::optional<DentryRow> find_old_versions(const Tables& tables, InodeId bucket) {
  tables.store().guard_directory(bucket);
  const SharedDirectory* mark = tables.unguarded().shared(bucket);
  if (mark != nullptr && mark->no_old_versions.value) return std::nullopt;
  return tables.dentry(bucket, kOldVersions);
}

void settle_bucket(Tables& tables, InodeId bucket) {
  const auto old = find_old_versions(tables, bucket);
  if (old && old->kind == EntryKind::kDirectory) return;
  SharedDirectory mark = *tables.unguarded().shared(bucket);
  mark.no_old_versions = {true};
  replace_mark(tables, bucket, mark);
}

bool is_multipart_upload(const Tables& tables, const MultipartUpload& upload) {
  tables.store().guard_directory(upload.id);
  return tables.unguarded().objects().multipart_uploads().contains(upload);
}

const std::set<MultipartUpload>& multipart_uploads(const Tables& tables, InodeId uploads) {
  if (tables.store().guard() == nullptr) return tables.unguarded().objects().multipart_uploads();
  for (auto at = tables.next_entry(uploads, ""); at; at = tables.next_entry(uploads, at->name))
    if (at->dentry.kind == EntryKind::kDirectory) tables.store().guard_directory(at->dentry.id);
  return tables.unguarded().objects().multipart_uploads();
}

std::optional<uint16_t> choose_uploads_number(const Tables& tables, InodeId bucket, InodeId parent,
                                              std::string_view name) {
  if (!has_cluster_version(tables, kLocalGroupsVersion)) return std::nullopt;
  tables.store().guard_directory(bucket);
  const SharedDirectory* mark = tables.unguarded().shared(bucket);
  if (mark == nullptr || mark->naming != NameSlotMapping::kStriped) return std::nullopt;
  const SlotRange stripes = mark->stripes;
  const Slot wanted = nearest_stripe_slot(stripes, slot_of_name(tables, parent, name));
  // Search for a number whose name hashes to the wanted slot. Any other is correct, but slower.
  uint16_t number = 0;
  while (number < UINT16_MAX && stripe_slot(stripes, bucket, uploads_name(number)) != wanted)
    ++number;
  return number;
}

}  // namespace dogfs::metadata
