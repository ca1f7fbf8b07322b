#pragma once
// The questions that an operator acts on: is the cluster healthy, and may these servers stop? The
// command line and the simulator's operator ask through these same functions.
//
// The chunk servers are asked first and the leader last. So every loss that some server knew of
// when the question was put is either in the leader's answer, or makes the answer "unchecked".

#include <string>
#include <vector>

#include "core/base/error.h"
#include "nodes/client/client.h"
#include "nodes/client/group_admin.h"
#include "nodes/health/health.h"

namespace dogfs::nodes {

struct Health {
  GroupView group;
  ClusterStatus status;
  std::vector<Finding> findings;
  DataPaths paths = {};
};

// When to probe the network paths. kIfHealthy saves traffic for a caller that polls for health.
enum class ProbePaths : uint8_t { kAlways, kIfHealthy };

// If the leader's answers are lost because large packets are dropped, the error says so.
Task<Result<Health>> examine_health(Env& env, Client& client, GroupAdmin& admin,
                                    ProbePaths when = ProbePaths::kAlways);

// The leader's view, with the master keys as each metadata server names them now.
Task<Result<GroupView>> examine_metadata(Env& env, Client& client, GroupAdmin& admin);

struct StopImpact {
  ServersView view;                  // its `servers` are the servers to be stopped
  std::vector<std::string> stopped;  // other unresponsive servers, which count as stopped too
};

Task<Result<StopImpact>> examine_stop(Env& env, Client& client, GroupAdmin& admin,
                                      std::vector<std::string> servers);

}  // namespace dogfs::nodes
