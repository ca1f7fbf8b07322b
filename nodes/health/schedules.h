#pragma once
// The health rules for the cluster's time, for scheduled snapshots and backups, and the figures of
// tree snapshots as JSON and as metrics. The status comes from procedures::status_with_schedules().
// Pure.

#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "core/base/metrics.h"
#include "core/namespace/api/schedules/schedules.h"
#include "core/namespace/api/snapshots/tree_snapshots.h"
#include "nodes/health/health.h"

namespace dogfs::nodes {

// Overdue: no run has succeeded for one interval plus half an interval (at least a minute more).
bool is_overdue(const metadata::Schedule& schedule, WallTime now);
std::vector<Finding> schedule_findings(const ClusterStatus& status);
void describe_schedules(const ClusterStatus& status, Metrics& metrics);

using TimeAsText = std::string (*)(WallTime);
nlohmann::json schedule_json(const metadata::Schedule& schedule, WallTime now, TimeAsText as_text);
nlohmann::json snapshot_json(const metadata::TreeSnapshot& snapshot, TimeAsText as_text);

}  // namespace dogfs::nodes
