#pragma once
// The master key's part of a cluster's health: findings, JSON and metrics. Servers that did not
// answer count as no holders. Pure.

#include <nlohmann/json_fwd.hpp>

#include "core/base/metrics.h"
#include "nodes/health/health.h"

namespace dogfs::nodes {

std::vector<Finding> master_key_findings(const GroupView& group);
// A sentence on the master key for the status summary. Empty unless there is an error.
std::string master_key_sentence(const GroupView& group);
nlohmann::json master_key_json(const GroupView& group);
void describe_master_key(const GroupView& group, Metrics& metrics);

}  // namespace dogfs::nodes
