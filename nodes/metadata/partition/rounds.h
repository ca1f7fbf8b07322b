#pragma once
// The rounds in which a transaction or a read fetches rows of other groups: whom it asks, and how
// far they read ahead.

#include <algorithm>
#include <map>
#include <vector>

#include "core/namespace/partition/read_set.h"
#include "nodes/metadata/partition/group_directory.h"

namespace dogfs::nodes {

inline constexpr int kRoundsMax = 4096;
inline constexpr uint32_t kScanRowsMax = 1024;

// The initial prefetch limit per group, for a read of about `rows` rows.
inline metadata::PrefetchLimits first_reach(size_t rows, size_t groups) {
  constexpr size_t kScanRowsMin = 16;
  const size_t share = 3 * rows / (2 * groups) + kScanRowsMin;
  return {.rows = static_cast<uint32_t>(std::min<size_t>(share, kScanRowsMax))};
}

// Raises the prefetch limits after a round that did not fetch enough.
inline void widen_prefetch(metadata::PrefetchLimits& reach, int round) {
  constexpr int kRoundsOfUsualPaths = 6;
  if (round % 4 == 3) reach.rows = std::min(2 * reach.rows, kScanRowsMax);
  if (round == kRoundsOfUsualPaths) reach.chains = true;
}

inline std::map<GroupId, std::vector<metadata::WantedLock>> wanted_locks_by_group(
    const GroupDirectory& directory, GroupId own, const std::vector<metadata::WantedLock>& wants) {
  std::map<GroupId, std::vector<metadata::WantedLock>> by_group;
  for (const metadata::WantedLock& want : wants)
    for (const GroupId group : directory.groups_overlapping(want.slots))
      if (group != own) by_group[group].push_back(want);
  return by_group;
}

inline Error too_many_rounds() {
  return {Code::kTooLarge, "the request needs too many rows of other metadata groups"};
}

}  // namespace dogfs::nodes
