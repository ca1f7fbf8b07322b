#include "core/namespace/rules/images/restore_entry.h"

#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/objects/lock_labels.h"
#include "core/namespace/api/path.h"
#include "core/namespace/api/sizes.h"
#include "core/namespace/rules/blocks/packs.h"
#include "core/namespace/rules/encryption/key_ring.h"
#include "core/namespace/rules/events/key_events.h"
#include "core/namespace/rules/images/image_reads.h"
#include "core/namespace/rules/images/restored_place.h"
#include "core/namespace/rules/images/restored_rows.h"
#include "core/namespace/rules/legacy/legacy.h"
#include "core/namespace/rules/objects/locks.h"
#include "core/namespace/rules/objects/object_names.h"
#include "core/namespace/rules/objects/request_checks.h"
#include "core/namespace/rules/objects/unfinished_versions.h"
#include "core/namespace/rules/objects/versions.h"
#include "core/namespace/rules/posix/hard_links.h"
#include "core/namespace/rules/tree/admission.h"
#include "core/namespace/rules/tree/directories.h"
#include "core/namespace/rules/tree/files.h"
#include "core/namespace/rules/tree/layouts.h"
#include "core/namespace/rules/tree/permissions.h"
#include "core/namespace/rules/tree/quota.h"
#include "core/namespace/rules/tree/trash.h"
#include "core/namespace/store/access/features.h"
#include "core/namespace/store/access/id_allocation.h"
#include "core/namespace/store/access/object_rows.h"
#include "core/namespace/store/hidden_names.h"
#include "core/placement/placement.h"

namespace dogfs::metadata {
namespace {

Result<> check_restored_settings(const Tables& tables, const Resolved& place,
                                 const EntryImage& image) {
  TRY_VOID(check_attributes(image.attributes, kObjectLabelBounds));
  const LayoutInForce layout = layout_below(place.layout, image.layout, place.level());
  TRY_VOID(check_block_sizes(layout.block_bytes, layout.cell_bytes));
  if (!layout.encryption_key.empty()) TRY_VOID(current_key(tables, layout.encryption_key));
  if (place.entry && place.entry->kind == EntryKind::kDirectory &&
      tables.layout(place.entry->id).policy == image.layout.policy)
    return {};
  return image.layout.policy ? placement::check_fits(tables.map(), *image.layout.policy)
                             : Result<>();
}

// Creates or unhides a directory. A file with its name moves inside, as the object of that key.
InodeId make_restored_directory(Tables& tables, const EntryContext& entry, const Resolved& place) {
  if (place.entry) tables.erase_dentry(place.parent(), place.name);
  const auto dormant = tables.dentry(place.parent(), dormant_name(place.name));
  if (dormant) {
    tables.erase_dentry(place.parent(), dormant_name(place.name));
    tables.put(place.parent(), place.name, *dormant);
  }
  const InodeId id =
      dormant ? dormant->id : make_directory_below(tables, entry, place.parent(), place.name);
  if (place.entry) tables.put(id, kOwnObject, *place.entry);
  return id;
}

// Keeps a bucket's versioning and object-lock settings while it has versions or locked files.
// The destinations of its events always stay, so that a standby does not notify for each file.
void keep_bucket_labels(const Tables& tables, InodeId bucket, const Labels& old, Labels& labels) {
  if (has_cluster_version(tables, kEventsVersion)) {
    std::erase_if(labels, is_watch_label);
    for (const Label& label : old)
      if (is_watch_label(label)) set_label(labels, label.kind, label.name, label.value);
  }
  for (const std::string_view name : {kVersioningLabel, kLockConfigurationLabel}) {
    const auto value = find_label(old, LabelKind::kXattr, name);
    if (!value || has_label(labels, name)) continue;
    if (const Use use = tables.use(bucket); use.versions + use.locked + use.unfinished > 0)
      set_label(labels, LabelKind::kXattr, name, *value);
  }
}

Response restore_directory(Tables& tables, const EntryContext& entry,
                           const RestoreEntry& operation) {
  const EntryImage& image = operation.image;
  TRY(place, resolve(tables, operation.path));
  TRY_VOID(check_restored_settings(tables, place, image));
  const bool exists = place.entry && place.entry->kind == EntryKind::kDirectory;
  if (!exists) {
    if (place.entry && (operation.mode != RestoreMode::kMirror || place.name == kOwnObject))
      return fail(Code::kExists, "{} is a file, and the backup has a directory; move the file away",
                  shown(operation.path));
    TRY_VOID(check_room(tables, place, operation.path));
    TRY_VOID(check_quota(tables, place.parent(), {.more = {.entries = 1}, .less = {}}));
  }
  const InodeId id = exists ? place.entry->id : make_restored_directory(tables, entry, place);
  const DirectoryRow old = *tables.directory(id);
  DirectoryRow row = old;
  row.attributes = image.attributes;
  if (row.parent == kRootDirectory)
    keep_bucket_labels(tables, id, old.attributes.labels, row.attributes.labels);
  // Mark the directory as implicit, or it would be a second null version of the key "name/".
  if (row.parent && row.parent != kRootDirectory &&
      find_version_id(tables, id, kLastPiece, kNullVersion))
    set_label(row.attributes.labels, LabelKind::kXattr, kImpliedLabel, "");
  row.modified = image.modified;
  row.set_layout(image.layout);
  if (row != old) tables.put(id, row);
  if (!exists) KeyEvents(tables, entry, operation.path, EntryKind::kDirectory).created();
  if (tables.dentry(id, kOwnObject)) note_own_object(tables, id, kOwnObject);
  if (tables.settings().serves_mounts)
    tables.put(id, TimesRow{image.names_modified.value_or(image.modified),
                            operation.from_snapshot ? entry.wall
                                                    : image.changed.value_or(image.modified)});
  if (row.quota == image.quota) return Done{};
  return apply(tables, entry, SetQuota{operation.path, image.quota});
}

// The layout that shared bytes must meet: the image may have a stronger policy than its directory.
LayoutInForce layout_for_donor(const Tables& tables, LayoutInForce layout,
                               const EntryImage& image) {
  const auto& own = image.layout.policy;
  if (fixes_protection(tables) && own && layout.policy.is_weaker_than(*own)) layout.policy = *own;
  return layout;
}

Response restore_without_bytes(Tables& tables, const EntryContext& entry,
                               const RestoreEntry& operation) {
  TRY(place, RestoredPlace::find(tables, entry, operation));
  if (place.reuse(tables, entry)) return Done{};
  const FileHandle from = operation.donor;
  const auto row = from.file ? tables.file(from) : std::nullopt;
  const LayoutInForce layout = layout_for_donor(tables, place.layout(), operation.image);
  if (!row || !row->readable() || row->posix.link || operation.fingerprint.empty() ||
      fingerprint_of(from, *row) != operation.fingerprint ||
      row->extents.size() > limits::kBlocksPerLocation ||
      !admit_shared(tables, layout, *row, row->extents, operation.path))
    return fail(Code::kNotFound, "no file has the bytes of {}", shown(operation.path));
  TRY_VOID(place.check_growth(tables, entry, row->length()));
  place.prepare(tables, entry);
  NewVersion copy =
      share_bytes(tables, {.dentry = {EntryKind::kFile, from.file, from.home}, .row = *row},
                  place.home(), place.name());
  copy.row.state = FileState::kPublished;
  copy.row.awaits_readers = false;
  // Inline bytes get their block later, by the storage policy in the row.
  if (fixes_protection(tables)) raise_policy(tables, layout.policy, copy.row);
  place.link(tables, entry, copy.file, std::move(copy.row));
  return Done{};
}

// Restores a hard link. It skips admits_link(), because the saved link may predate a quota or
// versioning. A put-like restore into a versioned bucket is still refused.
Response restore_link(Tables& tables, const EntryContext& entry, const RestoreEntry& operation) {
  TRY(place, file_place(tables, entry, {.path = operation.path}));
  TRY(first, resolve(tables, operation.linked_path));
  const auto refuse = [&] {
    return fail(Code::kPrecondition, "{} cannot be a hard link of {}", shown(operation.path),
                shown(operation.linked_path));
  };
  if (!first.entry || first.entry->kind != EntryKind::kFile) return refuse();
  if (place.entry && is_same_file(tables, *place.entry, *first.entry)) return Done{};
  const FileHandle file = tables.file(first.entry->file())->identity(first.entry->file());
  FileRow row = *tables.file(file);
  if (const auto key = versioned_place(tables, operation.path);
      key && (place.entry || operation.mode == RestoreMode::kAsPut ||
              VersionHistory(tables, *key).find(Version{.row = row}.id())))
    return refuse();
  if (row.unsealed() || counts_as_locked(row.attributes.labels) ||
      row.posix.links.size() + 1 >= limits::kLinksMax ||
      !check_encrypted_for(place.layout, row, operation.path))
    return refuse();
  TRY_VOID(check_unlocked(tables, entry, place.entry, operation.path));
  TRY_VOID(check_room(tables, place, operation.path));
  TRY_VOID(check_growth(tables, place, 0));

  const FileHandle link = allocate_file(tables, place.parent(), place.name);
  FileRow name = published_row(tables, entry, place.layout, {}, {});
  name.posix.place = {place.parent(), std::string(place.name)};
  tables.put(link, name);
  if (!row.posix.place) row.posix.place = {first.parent(), std::string(first.name)};
  row.posix.links.push_back(link);
  tables.put(file, row);
  update_links(tables, file, row);
  if (place.entry) drop_for_restore(tables, entry, place.parent(), place.name, *place.entry);
  place.entry.reset();
  link_file(tables, entry, place, link);
  KeyEvents(tables, entry, operation.path).created();
  return Done{};
}

Response remove_restored_file(Tables& tables, const EntryContext& entry, InodeId directory,
                              std::string_view name, std::string_view path) {
  const auto named = tables.dentry(directory, name);
  if (!named) return Done{};
  TRY_VOID(check_unlocked(tables, entry, named, path));
  TRY_VOID(
      check_not_awaiting_retention(tables, directory, *tables.file(named->file()), path, false));
  KeyEvents(tables, entry, path).note(ChangeKind::kDelete, {.row = *tables.file(named->file())});
  drop_for_restore(tables, entry, directory, name, *named);
  return Done{};
}

Response remove_restored_version(Tables& tables, const EntryContext& entry,
                                 const RestoreEntry& operation) {
  const auto key = versioned_place(tables, operation.path);
  if (!key || !key->parent()) return Done{};
  TRY_VOID(remove_restored_file(tables, entry, key->parent(),
                                version_name(key->name(), operation.sequence), operation.path));
  for (size_t i = key->directories.size() - 1;
       i >= key->live && !tables.first_entry(key->directories[i], ""); --i) {
    tables.erase_dentry(key->directories[i - 1], dormant_name(key->names[i - 1]));
    tables.erase_directory(key->directories[i]);
  }
  return Done{};
}

// Removes an entry. If a directory holds only the object of its own key, that file takes its name.
Response remove_restored(Tables& tables, const EntryContext& entry, const RestoreEntry& operation) {
  if (operation.sequence != 0) return remove_restored_version(tables, entry, operation);
  TRY(place, resolve(tables, operation.path));
  if (place.root()) return fail(Code::kInvalid, "the root directory cannot be removed");
  if (!place.entry || (place.entry->kind == EntryKind::kDirectory) != operation.image.is_directory)
    return Done{};
  if (!operation.image.is_directory)
    return remove_restored_file(tables, entry, place.parent(), place.name, operation.path);
  const InodeId id = place.entry->id;
  const auto first = tables.next_entry(id, "");
  const bool has_own = place.name != kOwnObject && first && first->name == kOwnObject &&
                       first->dentry.kind == EntryKind::kFile;
  if ((first && (!has_own || tables.next_entry(id, kOwnObject))) ||
      (!versioned_place(tables, operation.path, true) && tables.first_entry(id, kDormantSign)))
    return fail(Code::kPrecondition, ErrorReason::kNotEmpty, "the directory {} is not empty",
                shown(operation.path));
  KeyEvents(tables, entry, operation.path, EntryKind::kDirectory).removing_directory();
  if (has_own) tables.erase_dentry(id, kOwnObject);
  retire_empty_directory(tables, place.parent(), place.name, id);
  if (has_own) tables.put(place.parent(), place.name, first->dentry);
  return Done{};
}

}  // namespace

Response apply(Tables& tables, const EntryContext& entry, const RestoreEntry& operation) {
  TRY_VOID(check_no_posix_caller(entry.asker));
  TRY_VOID(parse_path(operation.path));
  for (const std::string& path : {operation.path, operation.linked_path}) {
    if (path.empty()) continue;
    TRY_VOID(check_not_in_trash(tables, path));
    TRY_VOID(check_not_in_packs(tables, path));
    TRY_VOID(check_not_in_old_versions(tables, path));
  }
  if (operation.step == RestoreStep::kRemove) return remove_restored(tables, entry, operation);
  TRY_VOID(check_image(tables, operation));
  if (operation.step == RestoreStep::kLink) return restore_link(tables, entry, operation);
  return operation.image.is_directory ? restore_directory(tables, entry, operation)
                                      : restore_without_bytes(tables, entry, operation);
}

}  // namespace dogfs::metadata
