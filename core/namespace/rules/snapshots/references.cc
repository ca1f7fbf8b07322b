#include "core/namespace/rules/snapshots/references.h"

#include <algorithm>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "core/base/limits.h"
#include "core/namespace/api/path.h"
#include "core/namespace/rules/rewriting/marks.h"
#include "core/namespace/store/access/features.h"
#include "core/namespace/store/snapshots/row_history.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {
namespace {

// Refers the query to the metadata group of the slot.
Result<> check_query_of_slot(const Tables& tables, const Asker* asker, uint32_t number) {
  if (asker != nullptr)
    return fail(Code::kDenied,
                "user {} may not ask for the blocks of snapshots; ask an administrator",
                shown(asker->user));
  if (number >= kSlots) return fail(Code::kInvalid, "there is no slot {}", number);
  const Slot slot(static_cast<uint16_t>(number));
  std::ignore = tables.slot(slot);
  if (tables.local().owns_slot(slot)) return {};
  return fail(Code::kUnavailable, "the metadata groups are being split; try again");
}

struct DirectoryInSnapshot {
  std::string path;
  std::optional<placement::Policy> policy;  // absent if this group lacks a directory on the path
  SnapshotNumber same_until = UINT64_MAX;   // later snapshots up to this number show the same
};

DirectoryInSnapshot directory_in_snapshot(const Tables& tables, SnapshotNumber snapshot,
                                          InodeId directory) {
  DirectoryInSnapshot out;
  for (uint64_t left = tables.local().levels_max(); directory && left > 0; --left) {
    const std::string old = key::old_row(key::directory(directory), snapshot);
    if (const Cursor at = tables.local().tree().seek(old);
        at.valid() && key::is_same_old_key(old, at.key()))
      out.same_until = std::min(out.same_until, key::old_row_snapshot_number(at.key()));
    const OldRow then = row_at(tables.local(), snapshot, key::directory(directory));
    if (!then.exists()) return {{}, {}, out.same_until};
    const DirectoryRow row = *decode<DirectoryRow>(then.value);
    if (!out.policy) out.policy = row.policy;
    if (row.parent) out.path.insert(0, "/" + then.name);
    directory = row.parent;
  }
  if (out.path.empty()) out.path = "/";
  if (!out.policy) out.policy = tables.settings().settings.policy;
  return out;
}

}  // namespace

bool redirects_snapshots(const Tables& tables) {
  return has_snapshot_references(tables) && tables.local().snapshots().any();
}

std::set<SnapshotNumber> old_rows_in_block(const Tables& tables, FileHandle file, BlockId block) {
  std::set<SnapshotNumber> all;
  if (!tables.local().owns(file.file)) return all;
  for (const auto& [extent, numbers] :
       tables.local().snapshots().old_extents_of(block, file.file, file.file))
    if (extent.home == file.home) all.insert(numbers.begin(), numbers.end());
  return all;
}

void keep_moved_block_for_exports(Tables& tables, BlockId block, FileHandle file,
                                  SnapshotNumber number) {
  BlockRow row = *tables.block(block);
  BlockSnapshots& part = row.snapshots;
  const LocalRows own = tables.local();
  const SnapshotNumber after =
      std::max(part.reserved_after,
               own.owns(file.file) ? previous_old_row(own, key::file(file), number) : 0);
  if (after >= own.snapshots().newest()) return;
  part.moved_after = part.moved_until == 0 ? after : std::min(part.moved_after, after);
  part.moved_until = std::max(part.moved_until, own.snapshots().newest());
  tables.put(block, row);
}

bool is_stronger_in_snapshot(const Tables& tables, FileHandle file,
                             const placement::Policy& policy) {
  if (!redirects_snapshots(tables)) return false;
  const auto& records = tables.local().snapshots().records;
  const InodeId directory = directory_of_file(tables.local(), file);
  for (auto at = records.upper_bound(previous_old_row(tables.local(), key::file(file)));
       at != records.end();) {
    const DirectoryInSnapshot then = directory_in_snapshot(tables, at->first, directory);
    const auto end = records.upper_bound(then.same_until);
    const auto has_file = [&](const auto& record) {
      return is_at_or_below(then.path, record.second.path);
    };
    if (then.policy && policy.is_weaker_than(*then.policy) && std::any_of(at, end, has_file))
      return true;
    at = end;
  }
  return false;
}

BlockRow with_snapshot_use(BlockRow block, const SnapshotUse& use) {
  BlockSnapshots& part = block.snapshots;
  // A held block that snapshots use in part is compacted like a block that files use in part.
  if (block.held_since != 0 && !block.append && use.bytes > 0 && use.bytes < block.length)
    block.pack = true;
  const bool fits = block.pack ? use.bytes <= block.length : use.bytes == block.length;
  part.bytes = fits ? use.bytes : 0;
  part.exclusive = use.exclusive;
  std::erase_if(part.exclusive, [&](const ExclusiveBytes& own) { return own.bytes > part.bytes; });
  if (!part.wait || use.weakening != part.weakenings) return block;
  const bool was_deferred = block.is_deferred();
  if (use.asked_until && use.is_demanded && block.marked_by) part.postponed_by = block.marked_by;
  // A deferred mark outlives its conversion, whose end would withdraw the mark.
  if (use.is_demanded || was_deferred) block.marked_by = {};
  part.wait->is_deferred = true;
  if (use.is_demanded) return block;
  if (use.asked_until) {
    if (!part.agreed) part.agreed = {.until = part.wait->until, .holder = part.wait->holder};
    part.agreed->asked_until = *use.asked_until;
  }
  part.wait.reset();
  // The files of a deferred block may be anywhere by now, so CheckDemands asks them again.
  if (!use.asked_until || !was_deferred) block.unchecked_from.reset();
  return block;
}

Response apply(Tables& tables, const EntryContext&, const RecordSnapshotUse& operation) {
  for (const SnapshotUse& use : operation.blocks) {
    if (!tables.local().snapshots().counted_blocks.contains(use.block)) continue;
    BlockRow block = with_snapshot_use(*tables.block(use.block), use);
    // A later snapshot has stopped a recoding whose shards are written already.
    if (block.is_deferred() && !block.has_log() && block.append && block.append->next &&
        block.append->policy_of(block.append->next->generation) == block.converts_to)
      abandon_recoding(tables, block);
    tables.put(use.block, block);
  }
  return Done{};
}

Result<OldReferrers> list_old_referrers(const Tables& tables, const Asker* asker,
                                        const OldReferrersQuery& query) {
  TRY_VOID(check_query_of_slot(tables, asker, slot_of(query.from).value));
  const InodeId last = owned_file_ids(tables.local()).second;
  OldReferrers page{.next = InodeId(last.value + 1)};
  size_t seen = 0;
  for (const auto& [extent, numbers] :
       tables.local().snapshots().old_extents_of(query.block, query.from, last)) {
    if (page.files.empty() || page.files.back().file.file != extent.file) {
      if (seen >= limits::kReferrersPerAnswer) {
        page.next = extent.file;
        break;
      }
      page.files.push_back({extent.handle(), {}});
    }
    ++seen;
    std::vector<PackedRange>& ranges = page.files.back().ranges;
    if (ranges.size() < limits::kFileBlocksMax) ranges.push_back({extent.offset, extent.length});
  }
  return page;
}

Result<SnapshotSpace> list_snapshot_space(const Tables& tables, const Asker* asker,
                                          const SnapshotSpaceQuery& query) {
  TRY_VOID(check_query_of_slot(tables, asker, query.slot));
  if (!has_snapshot_references(tables))
    return fail(Code::kUnsupported,
                "the sizes of snapshots need cluster version {}; see: dogfs admin upgrade",
                kSnapshotReferencesVersion);
  SnapshotSpace out{.last_slot = uint32_t{tables.local().slots().last}};
  for (const auto& [snapshot, bytes] : tables.local().snapshots().exclusive_bytes)
    if (tables.local().snapshots().records.contains(snapshot))
      out.snapshots.push_back({snapshot, bytes});
  return out;
}

}  // namespace dogfs::metadata
