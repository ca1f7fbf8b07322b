#include "core/namespace/rules/events/key_events.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/rules/events/event_sight.h"
#include "core/namespace/rules/objects/key_place.h"
#include "core/namespace/rules/objects/unfinished_versions.h"
#include "core/namespace/rules/posix/inodes.h"
#include "core/namespace/rules/tree/resolve.h"
#include "core/namespace/store/access/features.h"

namespace dogfs::metadata {

KeyEvents::KeyEvents(const Tables& tables, const EntryContext& entry, std::string_view path,
                     EntryKind kind)
    : KeyEvents(tables, entry) {
  if (!may_be_watched() || path.size() < 2) return;
  find_watch(path.substr(1, path.find('/', 1) - 1));
  if (is_watched()) set_key(path, kind);
}

KeyEvents::KeyEvents(const Tables& tables, const EntryContext& entry, const ObjectName& name)
    : KeyEvents(tables, entry) {
  if (may_be_watched()) find_watch(name.bucket.name);
  if (is_watched()) key_ = name.key;
}

bool KeyEvents::may_be_watched() const {
  return entry_.events != nullptr &&
         (in_transaction(tables_) || !tables_.local().objects().watched().empty());
}

void KeyEvents::find_watch(std::string_view bucket) {
  const auto named = may_be_bucket(bucket) ? tables_.dentry(kRootDirectory, bucket) : std::nullopt;
  if (named && named->kind == EntryKind::kDirectory) find_watch(named->id);
  if (is_watched()) bucket_name_ = bucket;
}

void KeyEvents::find_watch(InodeId bucket) {
  tables_.store().guard_directory(bucket);
  const auto& watched = tables_.unguarded().objects().watched();
  if (const auto found = watched.find(bucket); found != watched.end()) watch_ = found->second;
  bucket_ = bucket;
}

void KeyEvents::set_key(std::string_view path, EntryKind kind) {
  auto object = kind == EntryKind::kFile ? key_of_path(path)
                                         : key_of_path(fmt::format("{}/{}", path, kLastPiece));
  if (object) key_ = std::move(object->key);
  if (!object && kind == EntryKind::kFile) watch_.reset();
}

bool KeyEvents::keeps_versions() const {
  return tables_.bucket(bucket_).versioning != Versioning::kNever;
}

VersionHistory KeyEvents::history() const {
  return {tables_, place_of(tables_, bucket_, *names_of_key(key_))};
}

void KeyEvents::add(ChangeEvent event) const {
  event.bucket = bucket_name_;
  event.key = key_;
  std::optional<PathRights> rights;
  if (watch_->feed_epoch != 0 && has_cluster_version(tables_, kNeededDataVersion))
    rights = rights_on_path(tables_, bucket_, key_);
  entry_.events->notes.push_back({bucket_, watch_, std::move(event), std::move(rights)});
}

void KeyEvents::note(ChangeKind kind, const Version& version) const {
  if (key_.empty()) return;
  ChangeEvent event{.kind = kind};
  if (keeps_versions()) event.version = version.id().substr(0, limits::kVersionIdBytesMax);
  if (kind != ChangeKind::kDelete && kind != ChangeKind::kDeleteMarker) {
    const auto type = find_label(version.row.attributes.labels, LabelKind::kHeader, "content-type");
    event.size = version.row.shown_length();
    event.etag = version.etag().substr(0, kEventTextBytesMax);
    if (type) event.content_type = type->substr(0, kEventTextBytesMax);
  }
  add(std::move(event));
}

void KeyEvents::created() const {
  if (key_.empty()) return;
  if (const auto current = history().current()) note(ChangeKind::kPut, *current);
}

void KeyEvents::removed() const {
  if (key_.empty()) return;
  const auto latest = keeps_versions() ? history().latest() : std::nullopt;
  if (latest && latest->is_marker()) return note(ChangeKind::kDeleteMarker, *latest);
  add({.kind = ChangeKind::kDelete});
}

void KeyEvents::removing_directory() const {
  if (key_.empty()) return;
  if (const auto current = history().current()) note(ChangeKind::kDelete, *current);
}

void KeyEvents::tree_changed() const {
  if (is_watched()) add({.kind = ChangeKind::kTree});
}

void KeyEvents::labels_changed(std::span<const LabelChange> changes, bool replaces_tags,
                               const Version& version) const {
  if (replaces_tags || std::ranges::count(changes, LabelKind::kTag, &LabelChange::kind) > 0) {
    const bool has_tags =
        std::ranges::count(version.row.attributes.labels, LabelKind::kTag, &Label::kind) > 0;
    note(has_tags ? ChangeKind::kTagsPut : ChangeKind::kTagsDeleted, version);
  }
  const auto is_acl = [](const LabelChange& change) {
    return change.kind == LabelKind::kXattr && change.name == kAclLabel;
  };
  if (std::ranges::any_of(changes, is_acl)) note(ChangeKind::kAclPut, version);
}

void KeyEvents::written(const Tables& tables, const EntryContext& entry, InodeId directory,
                        FileHandle file, const FileRow& row) {
  KeyEvents events(tables, entry);
  if (!events.may_be_watched() || (row.posix.place && row.posix.place->removed)) return;
  const std::vector<InodeId> above = directories_from(tables, directory);
  if (above.size() > 1) events.find_watch(above[above.size() - 2]);
  if (!events.is_watched()) return;
  std::string path;
  size_t unnamed = above.size() - 1;
  for (; unnamed > 0; --unnamed) {
    const auto name = tables.local().name_of_directory(above[unnamed - 1]);
    const auto named = name ? tables.dentry(above[unnamed], *name) : std::nullopt;
    if (!named || named->id != above[unnamed - 1]) break;
    if (path.empty()) events.bucket_name_ = *name;
    path.append("/").append(*name);
  }
  if (unnamed > 0 || !row.posix.place) {
    events.set_key(path, EntryKind::kDirectory);
    return events.tree_changed();
  }
  events.set_key(path + '/' + row.posix.place->name, EntryKind::kFile);
  events.note(ChangeKind::kPut, {.dentry = {EntryKind::kFile, file.file, file.home}, .row = row});
}

void KeyEvents::written(const Tables& tables, const EntryContext& entry, std::string_view path,
                        FileHandle file, const FileRow& row) {
  if (row.posix.links.empty()) return KeyEvents(tables, entry, path).created();
  if (!KeyEvents(tables, entry).may_be_watched()) return;
  written(tables, entry, row.posix.place->directory, file, row);
  for (const FileHandle link : row.posix.links) {
    const FileRow name = *tables.file(link);
    written(tables, entry, name.posix.place->directory, link, name);
  }
}

void note_renamed_file(Tables& tables, const EntryContext& entry, const Rename& operation) {
  KeyEvents(tables, entry, operation.from).removed();
  const KeyEvents target(tables, entry, operation.to);
  if (!target.is_watched()) return;
  target.created();
  const auto place = resolve(tables, operation.to);
  if (!place || !place->entry || place->entry->kind != EntryKind::kFile) return;
  FileRow row = *tables.file(place->entry->file());
  if (!row.unsealed())
    return finish_version(tables, entry, place->parent(), place->entry->file(), row);
  row.posix.writer = kAppendWriter;
  row.posix.place = {place->parent(), std::string(place->name)};
  tables.resize(place->parent(), place->entry->file(), row);
}

}  // namespace dogfs::metadata
