#include "nodes/metadata/leader/rewriting/conversion_walk.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "core/namespace/api/users_directory.h"
#include "core/namespace/rules/posix/inodes.h"
#include "core/namespace/rules/tree/admission.h"
#include "core/namespace/store/snapshots/old_rows.h"
#include "core/namespace/store/snapshots/row_history.h"
#include "core/namespace/store/tables.h"
#include "core/namespace/store/trash_names.h"

namespace dogfs::nodes {
namespace {

// The last directory on a path, as far as it exists and this group holds it.
InodeId deepest_directory(const metadata::Tables& tables, std::string_view path) {
  InodeId directory = metadata::kRootDirectory;
  while (path.size() > 1) {
    const std::string_view name = path.substr(1, path.find('/', 1) - 1);
    const auto entry = tables.dentry(directory, name);
    if (!entry || entry->kind != metadata::EntryKind::kDirectory) break;
    directory = entry->id;
    path.remove_prefix(1 + name.size());
  }
  return directory;
}

// Returns the nearest ancestor that still exists, following removed directories in the snapshot.
InodeId surviving_directory(const metadata::Tables& tables, InodeId directory,
                            metadata::SnapshotNumber snapshot) {
  for (size_t up = 0; up < limits::kPathDepthMax && !tables.directory(directory); ++up) {
    const metadata::OldRow old =
        row_at(tables.local(), snapshot, metadata::key::directory(directory));
    if (!old.exists()) break;
    directory = metadata::decode<metadata::DirectoryRow>(old.value)->parent;
  }
  return tables.directory(directory) ? directory : metadata::kRootDirectory;
}

}  // namespace

ConversionWalk::ConversionWalk(const metadata::Tables& tables, InodeId top)
    : top_(top), old_row_(metadata::key::all_old_rows().begin) {
  const auto trash = tables.dentry(metadata::kRootDirectory, metadata::kTrashName);
  if (trash && trash->kind == metadata::EntryKind::kDirectory) {
    trash_ = trash->id;
    levels_.push_back({trash_});
  }
  levels_.push_back({top});
}

// Returns nothing if the directory is outside the tree that is being converted.
std::optional<placement::Policy> ConversionWalk::policy_at(const metadata::Tables& tables,
                                                           InodeId place) const {
  if (std::ranges::count(metadata::directories_from(tables, place), top_) == 0) return std::nullopt;
  return metadata::layout_in(tables, place).policy;
}

// A block of another metadata group gets a step of its own, because it needs a transaction.
ConversionWalk::Found ConversionWalk::next(const metadata::Tables& tables) {
  if (!levels_.empty()) return next_name(tables);
  if (old_.blocks.empty()) read_old_row(tables);
  if (old_.blocks.empty()) return {};
  metadata::ConvertBlocks part{.blocks = {}, .policy = old_.policy};
  do {
    part.blocks.push_back(old_.blocks.back());
    old_.blocks.pop_back();
  } while (!old_.blocks.empty() && part.blocks.size() < limits::kConversionStepMax &&
           tables.local().owns_slot(slot_of(old_.blocks.back())));
  return part;
}

ConversionWalk::Found ConversionWalk::next_name(const metadata::Tables& tables) {
  Level& level = levels_.back();
  const InodeId directory = level.directory;
  auto entry = tables.local().first_held_entry(directory, level.from);
  // The directory may have been moved out of the tree since the last call.
  if (!entry || (directory != trash_ && !level.removed_from && !policy_at(tables, directory))) {
    levels_.pop_back();
    return {};
  }
  level.from = entry->name + '\0';
  const metadata::DentryRow& name = entry->dentry;
  std::optional<placement::Policy> removed_from = level.removed_from;
  if (directory == trash_) {
    removed_from =
        policy_at(tables, deepest_directory(tables, name.removed ? name.removed->path : ""));
    if (!removed_from) return {};
  }
  if (name.kind == metadata::EntryKind::kFile)
    return metadata::FileStep{directory, std::move(entry->name), removed_from};
  const bool of_cluster =
      name.id == trash_ || name.id == tables.local().usage().packs() ||
      (directory == metadata::kRootDirectory && entry->name == metadata::kUsersDirectory.substr(1));
  if (of_cluster) return {};
  if (removed_from) removed_from = tables.layout(name.id).policy.value_or(*removed_from);
  levels_.push_back({name.id, removed_from});
  return {};
}

void ConversionWalk::read_old_row(const metadata::Tables& tables) {
  namespace key = metadata::key;
  const auto at = tables.local().tree().seek(*old_row_);
  if (!at.valid() || at.key() >= key::all_old_rows().end) return old_row_.reset();
  old_row_ = std::string(at.key()) + '\0';
  auto blocks = metadata::blocks_of_old_row(*key::parse(at.key()), at.value());
  if (blocks.empty()) return;
  const InodeId directory = metadata::decode<metadata::OldRow>(at.value())->directory;
  if (const auto policy = policy_at(
          tables, surviving_directory(tables, directory, key::old_row_snapshot_number(at.key()))))
    old_ = {.blocks = std::move(blocks), .policy = *policy};
}

}  // namespace dogfs::nodes
