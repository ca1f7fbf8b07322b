#pragma once
// Health findings, JSON and metrics for the metadata groups of a partitioned cluster, from their
// last reports to the root group's leader. Pure.

#include <optional>
#include <string>
#include <vector>

#include "core/proto/messages.h"
#include "nodes/health/cluster_metrics.h"
#include "nodes/health/health.h"

namespace dogfs::nodes {

// "group 16384 has no quorum", or the same of several; empty when every group has one.
std::string groups_without_quorum(const GroupView& view);

// Names the groups without a quorum, some of their directories, and the servers to start.
std::optional<Finding> groups_finding(const GroupView& view);

// Names the groups whose committed transactions another group refuses to follow.
std::optional<Finding> disagreement_finding(const GroupView& view);

// Names the groups that would lose quorum with one zone or machine, if a move could avoid that.
std::optional<Finding> spread_finding(const GroupView& view, const ClusterStatus& status);
// Like spread_finding(), where no move helps: for the root group, or with two zones or machines.
std::optional<std::string> spread_note(const GroupView& view, const ClusterStatus& status);

// A line of `dogfs admin groups --json`.
nlohmann::json group_json(const proto::GroupStatus& group);

// A cluster that is not partitioned counts as one group, and has no metrics for each group.
void describe_groups(const GroupView& view, Metrics& metrics);

}  // namespace dogfs::nodes
