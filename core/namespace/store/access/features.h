#pragma once
// Predicates for the features that a cluster has, by its version and contents. Operations may use
// them without locks: they read the settings, or return true if false would need other groups.

#include <cstdint>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/store/tables.h"
#include "core/placement/placement.h"

namespace dogfs::metadata {

inline bool is_created(const Tables& tables) {
  return static_cast<bool>(tables.settings().settings.cluster);
}
inline bool has_cluster_version(const Tables& tables, uint32_t version) {
  return tables.settings().settings.cluster_version >= version;
}
inline bool keeps_objects(const Tables& tables) {
  return has_cluster_version(tables, kObjectRowsVersion);
}
inline bool has_admission(const Tables& tables) {
  return has_cluster_version(tables, kAdmissionVersion);
}
inline bool fixes_protection(const Tables& tables) {
  return has_cluster_version(tables, kFixedProtectionVersion);
}
inline bool has_snapshot_references(const Tables& tables) {
  return has_cluster_version(tables, kSnapshotReferencesVersion);
}
inline bool shares_work(const Tables& tables) { return tables.unguarded().shares_work(); }
// Whether one log entry may copy an object only if it has at most limits::kSharedPerEntry blocks.
// A single group takes any number at once, because released gateways cannot copy in steps.
inline bool bounds_object_copies(const Tables& tables) { return shares_work(tables); }
// Whether the operation runs on a cross-group view, where other metadata groups' rows can be read.
inline bool in_transaction(const Tables& tables) { return tables.store().is_overlay(); }

// If these return false, an operation can skip its checks of versioning, quotas or object locks.
inline bool any_versioning(const Tables& tables) {
  return in_transaction(tables) || tables.local().objects().any_versioning();
}
inline bool any_quota(const Tables& tables) {
  return in_transaction(tables) || !tables.local().usage().quotas().empty();
}
inline bool any_lock(const Tables& tables) {
  return tables.local().partitioned() || tables.use(kRootDirectory).locked > 0;
}

inline const placement::Strategy& placement_strategy(const Tables& tables) {
  const auto kind = tables.settings().settings.strategy;
  if (has_cluster_version(tables, kAgingVersion)) return placement::strategy_of(kind);
  const bool current = has_cluster_version(tables, kTrustedStatusVersion);
  return placement::strategy_of(
      kind, current ? placement::Rules::kMachinesAndRoom : placement::Rules::kZonesOnly);
}

}  // namespace dogfs::metadata
