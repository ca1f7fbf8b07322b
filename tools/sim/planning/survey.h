#pragma once
// Survey: what a rehearsal takes from a real cluster. It only asks, and changes nothing.
// Servers are asked about in several requests, so the figures are of no single moment.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/placement/cluster_map.h"
#include "sim/rehearsal/rehearsal.h"

namespace dogfs::tool {

class Output;

struct Survey {
  // Its servers that are dead or silent are lost, those that are being emptied are drained.
  sim::Rehearsal cluster;
  std::vector<placement::Node> nodes;  // in the order of cluster.servers
};

// `cluster`: as --cluster. Nothing after an error, which it has reported. Leaves no thread behind.
std::optional<Survey> survey_cluster(Output& output, const std::string& cluster);

// What the cluster says of a step. Unlike the copy, it knows the place and policy of each block.
struct StepOutlook {
  uint64_t blocks_lost = 0;
  std::string obstacle;  // why the step cannot be finished
};
std::optional<StepOutlook> outlook_of(Output& output, const std::string& cluster,
                                      const sim::Rehearsal& step);

}  // namespace dogfs::tool
