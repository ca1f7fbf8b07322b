#pragma once
// The output of `dogfs admin disks`: the disks of all chunk servers as last reported, and the
// servers that are unresponsive. Both come from the leader.

#include <vector>

#include "core/placement/cluster_map.h"
#include "core/proto/cluster_codec.h"

namespace dogfs::tool {

class Output;

// Prints the disks by server name. A server that became unresponsive before this leader was elected
// has reported nothing, and gets one row from the cluster map, without a directory.
void show_disks(Output& output, std::vector<proto::DiskReports> servers,
                const placement::ClusterMap& map);

}  // namespace dogfs::tool
