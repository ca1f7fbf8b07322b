#include "sim/check/snapshots/snapshot_watch.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <variant>

#include "core/namespace/partition/join.h"
#include "core/namespace/snapshots/fetched_rows.h"
#include "core/namespace/store/snapshots/row_history.h"
#include "core/namespace/store/tables.h"

namespace dogfs::sim {
namespace {

// Walks the tree as it was when a snapshot was taken, and compares the snapshot's rows with it.
class SnapshotRowCheck {
 public:
  SnapshotRowCheck(const SnapshotWatch::Groups& groups, const metadata::TreeSnapshot& record,
                   const metadata::Tables& then, Violations& violations)
      : groups_(groups), record_(record), then_(then), violations_(violations) {}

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
        file(entry.file(), below);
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

  // Returns the storage policy that the snapshot shows. A conversion may have lowered it.
  placement::Policy compare_file(metadata::FileHandle handle, metadata::FileRow then,
                                 const std::string& path) {
    const std::string key = metadata::key::file(handle);
    const Slot slot = slot_of(handle.file);
    const auto now =
        metadata::decode<metadata::FileRow>(row_at(owner(slot).local(), record_.number, key).value);
    if (now && then.block_count() > 0 && now->policy.is_weaker_than(then.policy)) {
      then.policy = now->policy;
      if (then != *now) report_mismatch(path, "has another row");
    } else {
      compare(key, slot, path);
    }
    return then.policy;
  }

  bool was_weakened(BlockId id, const metadata::BlockRow& now) const {
    return now.unmarked_policy().is_weaker_than(then_.block(id)->unmarked_policy());
  }

  void file(metadata::FileHandle handle, const std::string& path) {
    const metadata::FileRow row = then_.file(handle).value_or(metadata::FileRow());
    const placement::Policy shown = compare_file(handle, row, path);
    if (row.posix.link) file(row.posix.link->file, path);
    for (const metadata::FileHandle span : row.spans()) file(span, path);
    for (const metadata::Extent& extent : row.extents) {
      const auto block = owner(slot_of(extent.block)).block(extent.block);
      if (extent.length > 0) blocks.insert(extent.block);
      if (extent.length > 0 && (!block || block->is_garbage()))
        violations_.add(Oracle::kDurability, "block {} of {:?} in snapshot {} was freed",
                        extent.block, path, record_.number);
      else if (block && was_weakened(extent.block, *block) &&
               block->assured_policy().is_weaker_than(shown))
        violations_.add(Oracle::kDurability, "snapshot {} shows {:?} as {}, and its block is {}",
                        record_.number, path, shown.text(), block->assured_policy().text());
    }
  }

  const SnapshotWatch::Groups& groups_;
  const metadata::TreeSnapshot& record_;
  const metadata::Tables& then_;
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
    std::set<BlockId>& blocks = exported_[number];
    for (const auto& [earlier, then] : moments_) {
      const metadata::TreeSnapshot& within = records.at(earlier);
      if (!within.directory || within.origin == metadata::SnapshotOrigin::kExport) continue;
      SnapshotRowCheck walk(groups, within, then->tables(), violations_);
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
      SnapshotRowCheck(groups, record, then->tables(), violations_).directory(top->id, ".");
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
