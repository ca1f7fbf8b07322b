#include "sim/check/snapshots/snapshot_watch.h"

#include <algorithm>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <variant>

#include "core/namespace/partition/join.h"
#include "core/namespace/rules/tree/admission.h"
#include "core/namespace/snapshots/fetched_rows.h"
#include "core/namespace/store/access/features.h"
#include "core/namespace/store/snapshots/row_history.h"
#include "core/namespace/store/tables.h"

namespace dogfs::sim {
namespace {

// Walks the tree as it was when a snapshot was taken, and compares the snapshot's rows with it.
class SnapshotRowCheck {
 public:
  SnapshotRowCheck(const SnapshotWatch::Groups& groups, const metadata::TreeSnapshot& record,
                   const metadata::Tables& then, const ByteOrigins& origins, Violations& violations)
      : groups_(groups), record_(record), then_(then), origins_(origins), violations_(violations) {}

  void directory(InodeId id, const std::string& path) {
    compare(metadata::key::directory(id), slot_of(id), path);
    compare(metadata::key::times(id), slot_of(id), path);
    const auto mark = last_mark(owner(slot_of(id)).local().tree(), id);
    const metadata::KeyInterval keys = metadata::key::all_of(id.value, metadata::Tag::kDentry);
    std::multiset<std::pair<std::string, std::string>> found, expected;
    for (const metadata::Tables* group : groups_)
      for (metadata::SnapshotNameCursor at(*group, record_.number, keys, mark ? &*mark : nullptr);
           at.valid(); at.next())
        if (!at.value().empty()) found.emplace(at.key(), at.value());
    for (auto at = then_.local().tree().seek(keys.begin); at.valid() && at.key() < keys.end;
         at.next())
      expected.emplace(at.key(), at.value());
    if (found != expected) report_mismatch(path, "has other names");
    for (const auto& [key, value] : expected) {
      const metadata::DentryRow entry = *metadata::decode_dentry(value, id);
      const std::string below = path + '/' + key.substr(keys.begin.size());
      if (entry.kind == metadata::EntryKind::kFile)
        file(entry.file(), below, layout_in(then_, id).policy);
      else if (entry.id != then_.local().usage().packs())
        directory(entry.id, below);
    }
  }

  std::set<BlockId> blocks;  // the blocks that the walk has visited

 private:
  const metadata::Tables& owner(Slot slot) const {
    return **std::ranges::find_if(groups_,
                                  [slot](auto* group) { return group->local().owns_slot(slot); });
  }

  void report_mismatch(const std::string& path, std::string_view fault) {
    violations_.add(Oracle::kTreeSnapshot, "in snapshot {} of {}, {:?} {} than at its moment",
                    record_.number, record_.path, path, fault);
  }

  void compare(const std::string& key, Slot slot, const std::string& path) {
    if (row_at(owner(slot).local(), record_.number, key).value !=
        then_.local().tree().find(key).value_or(""))
      report_mismatch(path, "has another row");
  }

  // Only the places of the bytes and the storage policy may differ.
  bool is_same_file(metadata::FileHandle handle, metadata::FileRow then,
                    const metadata::FileRow& now) const {
    if (then == now) return true;
    if (origins_.trace(handle, then.content, then.extents) !=
        origins_.trace(handle, now.content, now.extents))
      return false;
    std::tie(then.content, then.extents, then.policy) =
        std::tie(now.content, now.extents, now.policy);
    if (then.posix.link && now.posix.link && origins_.was_moved(then.posix.link->file.file))
      then.posix.link->blocks = now.posix.link->blocks;
    return then == now;
  }

  // The losses that an extent of the snapshot must survive: as many as its bytes did at the moment,
  // unless all their files had agreed to fewer. Exports and backups follow conversions.
  uint32_t promised_losses(const metadata::FileRow& then, const metadata::FileRow& now,
                           const metadata::Extent& extent) const {
    using enum metadata::SnapshotOrigin;
    const bool follows = then.extents.empty() || !has_snapshot_references(then_) ||
                         record_.origin == kExport || record_.origin == kBackup;
    uint32_t losses = follows ? now.policy.parity_shards() : UINT32_MAX;
    auto at = std::ranges::upper_bound(then.extents, extent.file_offset, {},
                                       &metadata::Extent::file_offset);
    if (at == then.extents.begin()) return losses;
    const metadata::BlockRow block = *then_.block((--at)->block);
    const bool has_agreed = !block.unchecked_from || block.snapshots.wait || block.snapshots.agreed;
    return std::min(
        losses, (has_agreed ? block.assured_policy() : block.unmarked_policy()).parity_shards());
  }

  // Whatever its files had agreed to, a block stays as strong as it was, as far as the file's
  // directory demanded that.
  uint32_t demanded_losses(const metadata::FileRow& then, const metadata::Extent& extent,
                           const placement::Policy& of_directory) const {
    using enum metadata::SnapshotOrigin;
    auto at = std::ranges::upper_bound(then.extents, extent.file_offset, {},
                                       &metadata::Extent::file_offset);
    if (at == then.extents.begin() || record_.origin == kExport || record_.origin == kBackup ||
        !has_cluster_version(then_, metadata::kNeededDataVersion))
      return 0;
    return std::min(then_.block((--at)->block)->unmarked_policy().parity_shards(),
                    of_directory.parity_shards());
  }

  void check_block(BlockId id, uint32_t losses, uint32_t demanded, const std::string& path) {
    blocks.insert(id);
    const metadata::Tables& group = owner(slot_of(id));
    auto block = group.block(id);
    // The outcome of the move that fills the block may be on its way.
    if (block && block->is_garbage() && !group.local().groups().locks().empty())
      block = *metadata::decode<metadata::BlockRow>(
          *rows_after_decisions(group, groups_).find(metadata::key::block(id)));
    if (!block || block->is_garbage())
      violations_.add(Oracle::kDurability, "block {} of {:?} in snapshot {} was freed", id, path,
                      record_.number);
    else if (block->destined_policy().parity_shards() < losses)
      violations_.add(Oracle::kDurability,
                      "snapshot {} promised that {:?} survives {} losses, and its block gets {}",
                      record_.number, path, losses, block->destined_policy().text());
    else if (std::max(block->unmarked_policy().parity_shards(),
                      block->destined_policy().parity_shards()) < demanded)
      violations_.add(
          Oracle::kDurability,
          "snapshot {} has {:?} in a directory that demands {} losses, and it has become {}",
          record_.number, path, demanded, block->unmarked_policy().text());
  }

  void file(metadata::FileHandle handle, const std::string& path,
            const placement::Policy& of_directory) {
    const metadata::FileRow then = then_.file(handle).value_or(metadata::FileRow());
    const auto now = metadata::decode<metadata::FileRow>(
        row_at(owner(slot_of(handle.file)).local(), record_.number, metadata::key::file(handle))
            .value);
    if (!now || !is_same_file(handle, then, *now)) return report_mismatch(path, "has another row");
    if (then.posix.link) file(then.posix.link->file, path, of_directory);
    for (const metadata::FileHandle span : then.spans()) file(span, path, of_directory);
    for (const metadata::Extent& extent : now->extents)
      if (extent.length > 0)
        check_block(extent.block, promised_losses(then, *now, extent),
                    demanded_losses(then, extent, of_directory), path);
  }

  const SnapshotWatch::Groups& groups_;
  const metadata::TreeSnapshot& record_;
  const metadata::Tables& then_;
  const ByteOrigins& origins_;
  Violations& violations_;
};

}  // namespace

bool SnapshotWatch::is_about_snapshots(const metadata::Operation& operation) {
  return std::holds_alternative<metadata::CreateTreeSnapshot>(operation) ||
         std::holds_alternative<metadata::DeleteTreeSnapshot>(operation) ||
         std::holds_alternative<metadata::StepTreeSnapshots>(operation);
}

void SnapshotWatch::follow(const Groups& groups) {
  const auto& records = groups.front()->local().snapshots().records;
  std::erase_if(moments_, [&](const auto& moment) { return !records.contains(moment.first); });
  size_t complete = 0;
  for (const auto& [number, record] : records) {
    const auto has_begun = [&](auto* group) {
      return group->local().snapshots().records.contains(number);
    };
    const bool all_have_begun = std::ranges::all_of(groups, has_begun);
    if (all_have_begun && !moments_.contains(number))
      moments_[number] =
          std::make_shared<metadata::StateMachine>(metadata::join_groups(groups), LogIndex(1));
    if (record.directory && !all_have_begun)
      violations_.add(Oracle::kTreeSnapshot, "snapshot {} is complete, and a group lacks it",
                      number);
    complete += record.directory ? 1 : 0;
  }
  if (std::exchange(complete_, complete) == complete) return;
  check(groups);
  follow_exports(groups);
}

void SnapshotWatch::follow_exports(const Groups& groups) {
  const auto& records = groups.front()->local().snapshots().records;
  std::erase_if(exported_, [&](const auto& known) { return !records.contains(known.first); });
  for (const auto& [number, record] : records) {
    if (record.origin != metadata::SnapshotOrigin::kExport || exported_.contains(number)) continue;
    if (!moments_.contains(number)) continue;
    std::set<BlockId>& blocks = exported_[number];
    const Groups exported{&moments_.at(number)->tables()};
    for (const auto& [earlier, then] : moments_) {
      const metadata::TreeSnapshot& within = records.at(earlier);
      if (!within.directory || earlier > number ||
          (within.origin == metadata::SnapshotOrigin::kExport && earlier != number))
        continue;
      SnapshotRowCheck walk(exported, within, then->tables(), origins_, violations_);
      walk.directory(within.directory, ".");
      blocks.merge(walk.blocks);
    }
  }
}

void SnapshotWatch::check_exports(const Groups& groups) const {
  for (const auto& [number, blocks] : exported_) {
    for (const BlockId id : blocks) {
      const auto keeps = [id](const metadata::Tables* group) {
        const auto block = group->local().owns_slot(slot_of(id)) ? group->block(id) : std::nullopt;
        return block && !block->is_garbage();
      };
      if (std::ranges::none_of(groups, keeps))
        violations_.add(Oracle::kDurability, "block {} of a snapshot in export {} was freed", id,
                        number);
    }
  }
}

void SnapshotWatch::check(const Groups& groups) const {
  check_exports(groups);
  for (const auto& [number, record] : groups.front()->local().snapshots().records) {
    const auto then = moment(number);
    if (!record.directory || !then) continue;
    if (const auto top = then->stat(record.path); top && top->id == record.directory)
      SnapshotRowCheck(groups, record, then->tables(), origins_, violations_)
          .directory(top->id, ".");
    else
      violations_.add(Oracle::kTreeSnapshot, "snapshot {} is not of {}", number, record.path);
  }
}

std::shared_ptr<const metadata::StateMachine> SnapshotWatch::moment(
    metadata::SnapshotNumber number) const {
  const auto found = moments_.find(number);
  return found != moments_.end() ? found->second : nullptr;
}

}  // namespace dogfs::sim
