#pragma once
// The durability of some storage policies as a chart: a bar for each, as long as its nines, and
// beside it the loss when several nodes die at once. Pure.
// The chart is lines of text for a terminal, or an SVG.

#include <string>
#include <vector>

#include "sim/durability/burst.h"
#include "sim/durability/planner.h"

namespace dogfs::tool {

struct PolicyLoss {
  placement::Policy policy;
  sim::LossEstimate estimate;
  sim::BurstLoss burst = {};

  // The durability in nines: a yearly loss probability of 0.001 gives 3.
  double nines() const;
  // Stored bytes for each byte of a file.
  double space() const { return static_cast<double>(policy.width()) / policy.data_shards(); }
};

std::vector<std::string> loss_chart_lines(const std::vector<PolicyLoss>& losses);
std::string loss_chart_svg(const std::vector<PolicyLoss>& losses, const std::string& cluster);

}  // namespace dogfs::tool
