#pragma once
// The health rule for the memory of metadata servers, which hold all metadata in it. The leader
// gathers the figures (nodes/metadata/leader/memory_watch.h). Pure.

#include <optional>

#include "nodes/health/health.h"

namespace dogfs::nodes {

// Names the members that use 80 % or more of their memory limit. Skips those that do not report.
std::optional<Finding> memory_finding(const GroupView& group);

}  // namespace dogfs::nodes
