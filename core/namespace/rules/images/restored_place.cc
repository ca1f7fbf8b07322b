#include "core/namespace/rules/images/restored_place.h"

#include <utility>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/images/restored_label.h"
#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/objects/lock_labels.h"
#include "core/namespace/api/path.h"
#include "core/namespace/rules/events/key_events.h"
#include "core/namespace/rules/images/image_reads.h"
#include "core/namespace/rules/images/restored_rows.h"
#include "core/namespace/rules/objects/locks.h"
#include "core/namespace/rules/objects/object_names.h"
#include "core/namespace/rules/objects/request_checks.h"
#include "core/namespace/rules/objects/unfinished_versions.h"
#include "core/namespace/rules/objects/versions.h"
#include "core/namespace/rules/tree/admission.h"
#include "core/namespace/rules/tree/files.h"
#include "core/namespace/rules/tree/quota.h"
#include "core/namespace/store/access/change_count.h"
#include "core/namespace/store/access/features.h"
#include "core/namespace/store/access/object_rows.h"
#include "core/namespace/store/hidden_names.h"

namespace dogfs::metadata {

Result<RestoredPlace> RestoredPlace::find(const Tables& tables, const EntryContext& entry,
                                          const RestoreEntry& restored) {
  TRY_VOID(check_no_posix_caller(entry.asker));
  TRY_VOID(check_image(tables, restored));
  if (restored.image.is_directory)
    return fail(Code::kInvalid, "the image of {} is that of a directory", shown(restored.path));
  RestoredPlace out(restored);
  TRY(attributes, restored_attributes(tables, entry, restored.image));
  out.attributes_ = std::move(attributes);
  out.key_ = versioned_place(tables, restored.path);
  TRY_VOID(out.find_name(tables, entry));
  if (!tables.local().groups().has_inodes(slot_of(out.home_), kImageHolesMax))
    return fail(Code::kTooLarge, "the directory of {} has used up its file numbers",
                shown(restored.path));
  out.changed_ = restored.image.changed;
  if (restored.from_snapshot && tables.settings().serves_mounts) out.changed_ = entry.wall;
  if (out.current_ && !out.mirrors() && !restored.from_snapshot && !out.attributes_.mode)
    copy_permissions(nullptr, out.current_->row, true, out.attributes_);
  if (out.key_) {
    TRY_VOID(out.find_among_versions(tables, entry));
  } else {
    out.replaced_ = out.current_;
    erase_label(out.attributes_.labels, LabelKind::kXattr, kVersionLabel);
  }
  return out;
}

Result<> RestoredPlace::find_name(const Tables& tables, const EntryContext& entry) {
  if (restored_->sequence != 0) {
    if (!key_)
      return fail(Code::kPrecondition, "{} is not in a bucket that keeps versions",
                  shown(restored_->path));
    layout_ = layout_at(tables, *key_);
    home_ = key_->deepest_live_directory();
    name_ = key_->name();
    return {};
  }
  TRY(place, file_place(tables, entry, {.path = restored_->path}));
  layout_ = place.layout;
  home_ = place.parent();
  name_ = place.name;
  if (place.entry)
    current_ = {Version::Kind::kCurrent, home_, name_, *place.entry,
                *tables.file(place.entry->file())};
  return {};
}

Result<> RestoredPlace::find_among_versions(const Tables& tables, const EntryContext& entry) {
  TRY_VOID(check_ids_left(tables, *key_));
  if (find_old_versions(tables, key_->bucket()))
    return fail(Code::kUnavailable,
                "the versions in the bucket of {} are being upgraded; try again",
                shown(restored_->path));
  id_ = Version{.row = {.attributes = attributes_}}.id();
  auto twin = key_->parent() ? VersionHistory(tables, *key_).find(id_) : std::nullopt;
  // An explicitly made directory is the null version of its own key, unless a file hides that.
  if (twin && twin->is_directory()) twin.reset();
  if (restored_->sequence != 0 && id_ == kNullVersion && key_->parent() &&
      key_location_of(tables, *key_).directory_counts && !tables.traits(key_->parent()).implied)
    return fail(Code::kExists, "{} already has the version null", shown(restored_->path));
  const bool loses_none = has_cluster_version(tables, kNeededDataVersion);
  // In a suspended bucket, a deletion has put its marker in the place of the null version.
  const bool was_deleted = loses_none && restored_->sequence != 0 && id_ == kNullVersion && twin &&
                           twin->is_marker() && !has_label(attributes_.labels, kMarkerLabel);
  if (mirrors() || was_deleted) {
    replaced_ = std::move(twin);
  } else if (restored_->sequence != 0 && twin) {
    return fail(Code::kExists, "{} already has the version {}", shown(restored_->path), shown(id_));
  } else if (restored_->sequence == 0 &&
             (twin || (id_ == kNullVersion && restored_->mode == RestoreMode::kAsPut))) {
    id_.clear();
    // A suspended bucket would choose the id null, and so drop the version that has it.
    if (loses_none && key_->versioning == Versioning::kSuspended && key_->parent() &&
        VersionHistory(tables, *key_).find(kNullVersion)) {
      Labels fresh{{LabelKind::kXattr, std::string(kVersionLabel), ""}};
      renew_version_id(tables, entry, *key_, fresh);
      id_ = fresh.front().value;
    }
  }
  return {};
}

void RestoredPlace::describe(FileHandle file, FileRow& row) const {
  row.attributes = attributes_;
  if (!keeps_date_) row.modified = restored_->image.modified;
  row.posix.changed = changed_;
  if (!restored_->from_snapshot || !restored_->fingerprint.empty())
    set_fingerprint(file, row, restored_->fingerprint);
}

bool RestoredPlace::reuse(Tables& tables, const EntryContext& entry) {
  const std::optional<Version> old = mirrors() ? replaced_ : current_;
  if (!old || restored_->fingerprint.empty() ||
      fingerprint_of(old->dentry.file(), old->row) != restored_->fingerprint)
    return false;
  const bool stays_current = old->is_current() && restored_->sequence == 0;
  if (old->row.posix.is_linked() && !stays_current) return false;
  Labels& labels = attributes_.labels;
  preserve_object_lock(old->row.attributes.labels, restored_->mode, labels);
  if (old->row.posix.is_linked() && counts_as_locked(labels)) return false;
  Version file = old->resolve_hard_link(tables);
  count_change(tables, file.dentry.file(), file.row);
  keeps_date_ = changes_protected_date(tables, file.row, restored_->image.modified, 0);
  if (stays_current) {
    erase_label(labels, LabelKind::kXattr, kVersionLabel);
    if (old->id() != kNullVersion) set_label(labels, LabelKind::kXattr, kVersionLabel, old->id());
    describe(file.dentry.file(), file.row);
    tables.resize(file.directory, file.dentry.file(), file.row);
    KeyEvents(tables, entry, restored_->path).created();
    return true;
  }
  unlink_name(tables, old->directory, old->name, old->dentry);
  replaced_.reset();
  prepare(tables, entry);
  link(tables, entry, file.dentry.file(), std::move(file.row));
  return true;
}

bool RestoredPlace::relabel(Tables& tables, const EntryContext& entry,
                            const RestoreEntry& restored) {
  const auto key = versioned_place(tables, restored.path);
  auto attributes = restored_attributes(tables, entry, restored.image);
  if (!key || !key->parent() || !attributes) return false;
  const Version saved{.row = {.attributes = *attributes}};
  auto twin = VersionHistory(tables, *key).find(saved.id());
  if (!twin || twin->is_directory() || twin->is_marker() || twin->row.posix.is_linked() ||
      twin->is_current() != (restored.sequence == 0) || twin->row.unsealed() ||
      twin->etag() != saved.etag() || twin->row.modified != restored.image.modified)
    return false;
  Labels& labels = attributes->labels;
  const Labels& old = twin->row.attributes.labels;
  for (const Label& label : old)
    if ((is_lock_label(label) || label.name == kRestoredLabel) && !has_label(labels, label.name))
      set_label(labels, label.kind, label.name, label.value);
  preserve_object_lock(old, restored.mode, labels);
  twin->row.attributes = *std::move(attributes);
  ++twin->row.changes;
  if (tables.settings().serves_mounts) twin->row.posix.changed = entry.wall;
  tables.resize(twin->directory, twin->dentry.file(), twin->row);
  if (twin->is_current()) KeyEvents(tables, entry, restored.path).created();
  return true;
}

Result<> RestoredPlace::check_growth(const Tables& tables, const EntryContext& entry,
                                     uint64_t length) const {
  Growth growth{.more = {.bytes = length, .entries = 1}, .less = {}};
  if (key_) growth.more.entries += key_->names.size() - key_->directories.size();
  if (replaced_) {
    TRY_VOID(check_unlocked(tables, entry, replaced_->dentry, restored_->path));
    TRY_VOID(check_not_awaiting_retention(tables, replaced_->directory, replaced_->row,
                                          restored_->path, false));
    growth.less = quota_freed_by(tables, replaced_->dentry);
  } else if (key_ && id_.empty()) {
    TRY(lost, check_new_version(tables, entry, *key_));
    growth.less = lost;
  }
  return any_quota(tables) ? check_quota(tables, home_, growth) : Result<>();
}

void RestoredPlace::prepare(Tables& tables, const EntryContext& entry) {
  if (restored_->sequence == 0) return;
  make_dormant_parents(tables, entry, *key_);
  home_ = key_->parent();
}

void RestoredPlace::link_data(Tables& tables, const EntryContext& entry, FileHandle file,
                              FileRow row) {
  const EntryImage& image = restored_->image;
  row.posix.type = image.type;
  row.posix.device = image.device;
  if (image.type == FileType::kSymlink) row.content = image.target;
  if (!image.holes.empty()) insert_holes(tables, entry, file, row, image.holes);
  link(tables, entry, file, std::move(row));
}

void RestoredPlace::link(Tables& tables, const EntryContext& entry, FileHandle file, FileRow row) {
  describe(file, row);
  if (key_ &&
      (restored_->mode == RestoreMode::kAsPut ||
       (restored_->from_snapshot && restored_->sequence == 0)) &&
      !has_label(row.attributes.labels, kMarkerLabel))
    add_default_retention(tables, entry, tables.bucket(key_->bucket()), row);
  tables.put(file, row);
  if (replaced_)
    drop_for_restore(tables, entry, replaced_->directory, replaced_->name, replaced_->dentry);
  const KeyEvents events(tables, entry, restored_->path);
  if (restored_->sequence != 0) {
    const Version version{.dentry = {EntryKind::kFile, file.file, file.home},
                          .row = std::move(row)};
    events.note(version.is_marker() ? ChangeKind::kDeleteMarker : ChangeKind::kPut, version);
    return link_version(tables, file);
  }
  if (key_ && (id_.empty() || tables.dentry(home_, name_))) {
    add_version(tables, entry, *key_, {file, std::move(row), id_, false});
    return events.created();
  }
  tables.put(home_, name_, {EntryKind::kFile, file.file, file.home});
  note_own_object(tables, home_, name_);
  events.created();
}

// If the sequence number is taken, a mirror renumbers its holder; other modes use a new number.
void RestoredPlace::link_version(Tables& tables, FileHandle file) {
  uint64_t sequence = restored_->sequence;
  const std::string name = version_name(name_, sequence);
  if (const auto other = tables.dentry(home_, name)) {
    const uint64_t unused =
        sequence_in(find_noncurrent(tables, home_, name_, UINT64_MAX)->name) + 1;
    if (mirrors()) {
      unlink_name(tables, home_, name, *other);
      link_noncurrent(tables, *key_, *other, Version{.row = *tables.file(other->file())}.id(),
                      unused);
    } else {
      sequence = unused;
    }
  }
  const DentryRow dentry{.kind = EntryKind::kFile,
                         .id = file.file,
                         .home = file.home,
                         .noncurrent_since = restored_->image.noncurrent_since};
  link_noncurrent(tables, *key_, dentry, id_, sequence);
}

}  // namespace dogfs::metadata
