#include "sim/check/storage/loss_watch.h"

#include <algorithm>
#include <utility>

#include "core/namespace/store/tables.h"

namespace dogfs::sim {

void LossWatch::look(const StoredShards& holdings, Instant now) {
  const auto before = std::exchange(losses_, {});
  for (const auto& [block, holding] : holdings) {
    const auto held =
        std::ranges::count_if(holding.holders, [](NodeId node) { return node != NodeId(); });
    const uint32_t sound = static_cast<uint32_t>(held) - holding.spoiled;
    if (sound >= holding.needed) continue;
    const auto known = before.find(block);
    losses_[block] = {known == before.end() ? now : known->second.since, sound, holding.needed};
  }
}

std::optional<Instant> LossWatch::lost_at(const metadata::StateMachine& state,
                                          const std::string& path) const {
  const auto found = state.stat(path);
  if (!found || found->kind != metadata::EntryKind::kFile) return std::nullopt;
  const auto file = state.tables().file({found->home, found->id});
  if (!file) return std::nullopt;
  std::optional<Instant> earliest;
  for (const metadata::Extent& extent : file->extents)
    if (const auto loss = losses_.find(extent.block); loss != losses_.end())
      earliest = std::min(earliest.value_or(kNever), loss->second.since);
  return earliest;
}

void LossWatch::find_violations(Violations& violations) const {
  const auto first =
      std::ranges::min_element(losses_, {}, [](const auto& loss) { return loss.second.since; });
  if (first == losses_.end()) return;
  const auto& [block, loss] = *first;
  violations.add({.oracle = Oracle::kDurability, .when = loss.since},
                 "too few sound shards are left of block {} of a file: {}, and it needs {}", block,
                 loss.sound, loss.needed);
}

}  // namespace dogfs::sim
