#pragma once
// What `dogfs admin disks` shows: the disks of all chunk servers, as each said last, and which
// servers do not answer any more. The leader tells both.

#include <vector>

#include "core/placement/cluster_map.h"
#include "core/proto/cluster_codec.h"

namespace dogfs::tool {

class Output;

// By the names of the servers. One that fell silent before this leader was elected has told it
// nothing: then the cluster map speaks for it, in one row without a directory.
void show_disks(Output& output, std::vector<proto::DiskReports> servers,
                const placement::ClusterMap& map);

}  // namespace dogfs::tool
