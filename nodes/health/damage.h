#pragma once
// The health rule for damage in the data directories of metadata servers, which their scrubs
// report. Damage that is repaired is no finding. Pure.

#include <optional>

#include "nodes/health/health.h"

namespace dogfs::nodes {

std::optional<Finding> metadata_damage_finding(const GroupView& group);

}  // namespace dogfs::nodes
