#pragma once
// The state of a whole cluster as metrics: what `dogfs status` says, with servers, disks and
// repair. It is what the leader knows, so one scrape tells it for all servers. What each server
// counts by itself comes from that server. Pure.

#include "core/base/metrics.h"
#include "nodes/health/paths/data_path.h"

namespace dogfs::nodes {

struct ClusterStatus;
struct GroupView;

void describe_cluster(const GroupView& group, const ClusterStatus& status, Metrics& metrics,
                      const DataPaths& paths = {});

}  // namespace dogfs::nodes
