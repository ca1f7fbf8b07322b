#pragma once
// The settings of simulated servers: the product's defaults, and a ClusterShape's overrides. With
// product_shape() nothing is changed. Identities and addresses are left to the Cluster. Pure.

#include "nodes/chunk/chunk_node.h"
#include "nodes/metadata/metadata_node.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

// The interval between scrub passes in runs that speed up background work (ClusterShape::scaled).
inline constexpr Duration kScaledScrubEvery = 12s;

nodes::MetadataNodeOptions metadata_settings(const ClusterShape& shape);
nodes::ChunkNodeOptions chunk_settings(const ClusterShape& shape);

}  // namespace dogfs::sim
