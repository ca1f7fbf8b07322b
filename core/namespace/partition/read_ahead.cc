#include "core/namespace/partition/read_ahead.h"

#include <algorithm>

#include "core/namespace/partition/conflict.h"
#include "core/namespace/rules/cluster/preconditions.h"
#include "core/namespace/rules/snapshots/file_parts.h"
#include "core/namespace/rules/snapshots/references.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

namespace {

// Prefetches the usage totals of the shared directories that a removal step is about to drop.
void read_ahead_of_sweep(const Tables& view, uint32_t limit) {
  Conflict all;
  for (auto above = view.local().next_directory_to_sweep({}); above && limit > 0;
       above = view.local().next_directory_to_sweep(*above)) {
    for (auto child = view.local().first_own_entry(*above, ""); child && limit > 0;
         child = view.local().first_own_entry(*above, child->name + '\0'), --limit) {
      if (!view.local().is_shared_directory(child->dentry)) continue;
      if (auto missing = catch_conflict([&] { view.use(child->dentry.id); }))
        std::ranges::move(missing->wants, std::back_inserter(all.wants));
    }
  }
  if (!all.wants.empty()) throw_conflict(std::move(all));
}

void read_ahead_of_move(const Tables& view, const MoveBytes& move) {
  Conflict all;
  const auto want = [&](const auto& read) {
    if (auto missing = catch_conflict(read))
      std::ranges::move(missing->wants, std::back_inserter(all.wants));
  };
  for (const MovedRange& range : move.ranges) {
    want([&] { view.file(range.file); });
    if (!redirects_snapshots(view)) continue;
    for (const BlockId block : {move.block, range.from}) {
      if (!block) continue;
      want([&] { view.block(block); });
      want([&] { view.referrer(block, range.file.file); });
    }
  }
  if (!all.wants.empty()) throw_conflict(std::move(all));
}

void read_ahead_of_part(const Tables& view, const CopyFromSnapshot& copy) {
  Conflict all;
  for (const BlockId block : blocks_of_part(copy.part)) {
    const auto read = [&] {
      copy.upload ? void(view.referrer(block, copy.upload->file)) : void(view.block(block));
    };
    if (auto missing = catch_conflict(read))
      std::ranges::move(missing->wants, std::back_inserter(all.wants));
  }
  if (!all.wants.empty()) throw_conflict(std::move(all));
}

}  // namespace

void read_ahead(const Tables& view, const Operation& operation) {
  if (const auto* step = std::get_if<RemoveStep>(&operation))
    return read_ahead_of_sweep(view, step->limit);
  if (const auto* move = std::get_if<MoveBytes>(&operation)) return read_ahead_of_move(view, *move);
  if (const auto* copy = std::get_if<CopyFromSnapshot>(&operation))
    return read_ahead_of_part(view, *copy);
  const auto* join = std::get_if<Concatenate>(&operation);
  if (join == nullptr) return;
  const auto target = entry_at(view, join->path);
  Conflict all;
  const auto collect = [&all](const auto& read) {
    if (auto missing = catch_conflict(read))
      std::ranges::move(missing->wants, std::back_inserter(all.wants));
  };
  size_t blocks = 0;
  for (const std::string& path : join->sources) {
    collect([&] {
      const auto source = entry_at(view, path);
      if (!target || !source || source->kind != EntryKind::kFile) return;
      const std::vector<Extent> extents = view.file(source->file())->extents;
      collect([&] { view.is_pinned(source->file()); });
      for (const Extent& extent : extents) {
        if (++blocks > limits::kSharedPerEntry) return;
        collect([&] { view.referrer(extent.block, source->id); });
        collect([&] { view.referrer(extent.block, target->id); });
        collect([&] { view.block(extent.block); });
      }
    });
  }
  // Drop duplicate lock requests, which shared blocks and prefetching produce.
  const auto key = [](const WantedLock& want) {
    return std::tie(want.keys, want.kind, want.slots.first);
  };
  std::ranges::sort(all.wants, {}, key);
  all.wants.erase(std::ranges::unique(all.wants, {}, key).begin(), all.wants.end());
  if (!all.wants.empty()) throw_conflict(std::move(all));
}

}  // namespace dogfs::metadata
