#pragma once
// Limits on the number of snapshots, by their origin. Some capacity is reserved, so that piled-up
// snapshots stop neither a restore nor a backup. The leader applies these limits before it proposes
// a snapshot; the state machine knows only kTreeSnapshotsMax. Pure.

#include <cstddef>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include "core/namespace/api/snapshots/tree_snapshots.h"

namespace dogfs::metadata {

inline constexpr size_t kManySnapshots = 3000;  // operators are warned from this count on
inline constexpr size_t kUnreservedSnapshotsMax = 4000;
inline constexpr size_t kSnapshotsWithRestoresMax = 4064;
static_assert(kManySnapshots < kUnreservedSnapshotsMax &&
              kUnreservedSnapshotsMax < kSnapshotsWithRestoresMax &&
              kSnapshotsWithRestoresMax < kTreeSnapshotsMax);

// A snapshot of this origin is refused when the cluster has so many snapshots.
constexpr size_t snapshot_limit(SnapshotOrigin origin) {
  if (origin == SnapshotOrigin::kBackup || origin == SnapshotOrigin::kExport)
    return kTreeSnapshotsMax;
  return origin == SnapshotOrigin::kRestore ? kSnapshotsWithRestoresMax : kUnreservedSnapshotsMax;
}

inline constexpr std::string_view kFewerSnapshotsAdvice =
    "delete old snapshots, or let a schedule do it: dogfs snapshot schedule PATH --keep 24h,30d";

inline std::string many_snapshots_warning(size_t count) {
  return fmt::format("the cluster has {} snapshots, and manual and scheduled snapshots stop at {}",
                     count, kUnreservedSnapshotsMax);
}

}  // namespace dogfs::metadata
