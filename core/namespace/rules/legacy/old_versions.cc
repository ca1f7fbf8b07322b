#include <set>

#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/path.h"
#include "core/namespace/rules/blocks/garbage.h"
#include "core/namespace/rules/legacy/legacy.h"
#include "core/namespace/rules/objects/versions.h"
#include "core/namespace/rules/tree/directories.h"
#include "core/namespace/store/access/features.h"
#include "core/namespace/store/access/object_rows.h"
#include "core/namespace/store/hidden_names.h"

namespace dogfs::metadata {
namespace {

// The name prefix for stray files that are rescued from a bucket's legacy version directory.
constexpr std::string_view kLeftOver = "left-in-s3-versions";

// A path from a bucket down into its legacy tree of noncurrent versions.
struct OldVersionsPath {
  std::vector<InodeId> directories;
  std::vector<std::string> names;  // names[i] is in directories[i]

  bool enter(const Tables& tables, std::string_view name) {
    const auto found = tables.dentry(directories.back(), name);
    if (!found || found->kind != EntryKind::kDirectory) return false;
    names.emplace_back(name);
    directories.push_back(found->id);
    return true;
  }
};

void remove_empty_directories(Tables& tables, const OldVersionsPath& way) {
  for (size_t i = way.names.size(); i > 0 && !tables.first_entry(way.directories[i], ""); --i) {
    tables.erase_dentry(way.directories[i - 1], way.names[i - 1]);
    tables.erase_directory(way.directories[i]);
  }
}

// Rescues a file that is not a version: it gets a name at the top of the bucket.
void set_aside(Tables& tables, const EntryContext& entry, const OldVersionsPath& way,
               const NamedDentry& leftover) {
  const std::string name = fmt::format("{}-{:x}", kLeftOver, leftover.dentry.id.value);
  KeyPlace place = place_of(tables, way.directories.front(), {name});
  FileRow row = *tables.file(leftover.dentry.file());
  tables.erase_dentry(way.directories.back(), leftover.name);
  const std::string id = id_of_sequence(leftover.dentry.id.value);
  add_version(tables, entry, place, {leftover.dentry.file(), std::move(row), id, false});
  remove_empty_directories(tables, way);
}

std::optional<InodeId> bucket_with_old_versions(const Tables& tables) {
  if (!keeps_objects(tables)) return std::nullopt;
  for (const InodeId bucket : tables.backlog().old_version_holders)
    if (tables.bucket(bucket).versioning != Versioning::kNever) return bucket;
  return std::nullopt;
}

// Migrates the first key of the legacy tree, or clears a stray entry. Returns the work done.
uint32_t move_first(Tables& tables, const EntryContext& entry, InodeId bucket) {
  OldVersionsPath way{.directories = {bucket}, .names = {}};
  way.enter(tables, kOldVersions);
  auto first = tables.next_entry(way.directories.back(), "");
  while (first && way.enter(tables, first->name))
    first = tables.next_entry(way.directories.back(), "");
  if (!first) {
    remove_empty_directories(tables, way);
    return 1;
  }
  if (way.names.size() > 2 && way.names.back() == kOwnObject) {
    std::vector<std::string> names(way.names.begin() + 1, way.names.end() - 1);
    const auto reserved = [](const std::string& name) { return part_of_key(name).reserved; };
    if (std::ranges::none_of(names, reserved)) {
      KeyPlace place = place_of(tables, bucket, std::move(names));
      return move_old_versions(tables, entry, place);
    }
  }
  set_aside(tables, entry, way, *first);
  return 1;
}

}  // namespace

uint32_t move_old_versions(Tables& tables, const EntryContext& entry, KeyPlace& place) {
  const KeyLocation home = key_location_of(tables, place);
  if (!home.old_versions) return 0;
  const VersionHistory history(tables, home);
  uint64_t sequence = tables.use(home.old_versions).entries;
  const auto current = history.current();
  auto version = history.newest_noncurrent();
  const bool lacks_marker = !current && version && !version->is_marker();
  if (version) make_dormant_parents(tables, entry, place);
  std::set<std::string> ids;
  if (current) ids.insert(current->id());
  WallTime successor = current ? current->row.modified : entry.wall;
  uint32_t moved = 0;
  for (; version; version = history.older_than(*version), --sequence, ++moved) {
    tables.erase_dentry(version->directory, version->name);
    FileRow& row = version->row;
    // A crash or the upgrade between an old gateway's two steps can leave a second null version.
    // Drop it if it is a delete marker; otherwise it may be a user's file, and gets a new id.
    if (!ids.insert(version->id()).second) {
      if (version->is_marker()) {
        drop_file(tables, entry, slot_of(version->directory), version->dentry.file());
        continue;
      }
      set_label(row.attributes.labels, LabelKind::kXattr, kVersionLabel, id_of_sequence(sequence));
      ++row.changes;
    }
    tables.put(version->dentry.file(), row);
    // A successor that seems older was written outside S3 with a chosen mtime, so use the present.
    const bool known = successor.nanoseconds >= row.modified.nanoseconds;
    version->dentry.noncurrent_since = known ? successor : entry.wall;
    link_noncurrent(tables, place, version->dentry, version->id(), sequence);
    successor = row.modified;
  }
  OldVersionsPath way{.directories = {place.bucket()}, .names = {}};
  way.enter(tables, kOldVersions);
  for (const std::string& name : place.names) way.enter(tables, name);
  way.enter(tables, kOwnObject);
  // Only directories are left, which are not versions. Move them one level up.
  while (const auto leftover = tables.next_entry(home.old_versions, "")) {
    const InodeId above = way.directories[way.directories.size() - 2];
    DirectoryRow row = *tables.directory(leftover->dentry.id);
    row.parent = above;
    tables.erase_dentry(home.old_versions, leftover->name);
    tables.put(leftover->dentry.id, row);
    tables.put(above, fmt::format("{}{:x}", kReservedName, leftover->dentry.id.value),
               leftover->dentry);
  }
  remove_empty_directories(tables, way);
  if (lacks_marker) add_delete_marker(tables, entry, place, std::string(kMissingMarkerId));
  return std::max(moved, 1u);
}

bool old_versions_pending(const Tables& tables) {
  return bucket_with_old_versions(tables) || tables.local().bucket_to_settle();
}

Result<> check_not_in_old_versions(const Tables& tables, std::string_view path) {
  if (!keeps_objects(tables) || !path.contains(kOldVersions)) return {};
  const auto names = parse_path(path);
  if (!names || names->size() < 2 || (*names)[1] != kOldVersions) return {};
  const auto bucket = tables.dentry(kRootDirectory, names->front());
  if (!bucket || tables.bucket(bucket->id).versioning == Versioning::kNever) return {};
  return fail(Code::kPrecondition,
              "{} cannot be changed: the cluster keeps the versions of this bucket; change them "
              "through S3, with a gateway of this build",
              shown(path));
}

Response apply(Tables& tables, const EntryContext& entry, const MoveVersions& operation) {
  if (operation.limit == 0 || operation.limit > limits::kRemoveStepMax) {
    return fail(Code::kInvalid, "a step moves 1 to {} versions, not {}", limits::kRemoveStepMax,
                operation.limit);
  }
  uint32_t moved = 0;
  auto bucket = bucket_with_old_versions(tables);
  for (; bucket && moved < operation.limit; bucket = bucket_with_old_versions(tables))
    moved += move_first(tables, entry, *bucket);
  if (const auto settled = moved == 0 ? tables.local().bucket_to_settle() : std::nullopt)
    settle_bucket(tables, *settled);
  return StepTaken{.entries = moved, .more = bucket.has_value()};
}

}  // namespace dogfs::metadata
