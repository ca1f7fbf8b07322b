#include <algorithm>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/path.h"
#include "core/namespace/rules/blocks/garbage.h"
#include "core/namespace/rules/legacy/legacy.h"
#include "core/namespace/rules/objects/locks.h"
#include "core/namespace/rules/objects/object_names.h"
#include "core/namespace/rules/tree/files.h"
#include "core/namespace/store/access/id_allocation.h"

namespace dogfs::metadata {
namespace {

std::string noncurrent_version_name(const EntryContext& entry, char order) {
  return fmt::format("{:016x}{}", ~entry.index.value, order);
}

Label mark_version(std::string_view name, std::string value) {
  return {.kind = LabelKind::kXattr, .name = std::string(name), .value = std::move(value)};
}

// The directory for noncurrent versions. A missing directory is made, as the own object of its
// parent (rules/objects/object_names.h).
Result<InodeId> make_noncurrent_directory(Tables& tables, const EntryContext& entry,
                                          const Keep& keep) {
  TRY(names, parse_path(keep.directory));
  if (names.empty()) return fail(Code::kInvalid, "the root cannot hold former versions");
  const MakeDirectory make{.path = keep.directory, .parents = true, .policy = {}, .implied = true};
  TRY_VOID(make_implied(tables, entry, make, names));
  TRY(made, resolve(tables, keep.directory, entry.asker));
  note_own_object(tables, made.parent(), names.back());
  return made.entry->id;
}

}  // namespace

bool is_kept(const Tables& tables, const std::optional<Keep>& keep,
             const std::optional<DentryRow>& replaced) {
  if (!keep || !replaced || replaced->kind == EntryKind::kDirectory) return false;
  if (keep->unversioned) return true;
  const auto labels = tables.file(replaced->file())->attributes.labels;
  return std::ranges::any_of(labels,
                             [](const Label& label) { return label.name == kVersionLabel; });
}

Result<InodeId> noncurrent_directory_for(Tables& tables, const EntryContext& entry,
                                         const std::optional<Keep>& keep,
                                         const std::optional<DentryRow>& replaced,
                                         std::string_view path) {
  const bool kept = is_kept(tables, keep, replaced);
  TRY_VOID(check_may_move(tables, entry, replaced, path, kept ? keep->directory : ""));
  if (!kept) return InodeId();
  return make_noncurrent_directory(tables, entry, *keep);
}

void keep_as_noncurrent(Tables& tables, const EntryContext& entry, InodeId place,
                        const DentryRow& file) {
  tables.put(place, noncurrent_version_name(entry, 'b'), file);
}

Result<> check_not_hidden(const Tables& tables, const Resolved& former, std::string_view path) {
  if (tables.settings().settings.cluster_version < kLocksVersion) return {};
  if (!path.contains(kOwnObject)) return {};
  const auto newest = tables.next_entry(former.parent(), "");
  if (!newest || newest->name == former.name || newest->dentry.kind != EntryKind::kFile) return {};
  const auto labels = tables.file(newest->dentry.file())->attributes.labels;
  if (std::ranges::find(labels, kMarkerLabel, &Label::name) == labels.end()) return {};
  return fail(Code::kExists,
              "{} is a version behind a delete marker; remove the marker, or copy the version",
              shown(path));
}

Response remove_and_keep(Tables& tables, const EntryContext& entry, const Remove& operation,
                         const Resolved& target) {
  if (target.entry && target.entry->kind == EntryKind::kDirectory) {
    return fail(Code::kPrecondition, "{} is a directory, which has no versions",
                shown(operation.path));
  }
  const bool kept = is_kept(tables, operation.keep, target.entry);
  TRY_VOID(check_may_move(tables, entry, target.entry, operation.path,
                          kept ? operation.keep->directory : ""));
  TRY(place, make_noncurrent_directory(tables, entry, *operation.keep));
  if (!tables.local().groups().has_inodes(slot_of(place))) {
    return fail(Code::kTooLarge, "the directory {} has used up its file numbers",
                shown(operation.keep->directory));
  }
  if (target.entry) {
    tables.erase_dentry(target.parent(), target.name);
    if (kept) {
      keep_as_noncurrent(tables, entry, place, *target.entry);
    } else {
      drop_file(tables, entry, slot_of(target.parent()), target.entry->file());
    }
  }
  InodeAttributes attributes;
  attributes.labels.push_back(mark_version(kMarkerLabel, {}));
  if (!operation.keep->marker.empty()) {
    attributes.labels.push_back(mark_version(kVersionLabel, operation.keep->marker));
  }
  const FileHandle marker{place, allocate_inode(tables, slot_of(place))};
  tables.put(marker, published_row(tables, entry, target.layout, attributes, {}));
  tables.put(place, noncurrent_version_name(entry, 'a'),
             {.kind = EntryKind::kFile, .id = marker.file, .home = marker.home});
  return Done{};
}

}  // namespace dogfs::metadata
