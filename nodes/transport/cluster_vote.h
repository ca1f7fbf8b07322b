#pragma once
// Finds the cluster of some metadata servers when no cluster id was given: the cluster that most of
// the answering servers name. So a cluster that was created by mistake, while a disk was not
// mounted, misleads nobody.

#include <cstddef>
#include <map>
#include <vector>

#include "core/base/error.h"
#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/env/network.h"
#include "core/env/task.h"

namespace dogfs {
class Env;
}

namespace dogfs::nodes {

struct ClusterVotes {
  std::map<ClusterId, std::vector<Address>> by_cluster;
  bool silent = false;  // some server did not answer in time

  // How long to wait for further votes after the first.
  static Duration extra_vote_wait(Duration round_trip);
  size_t most() const;
  // The cluster with the most votes. Results and errors are those of plurality_cluster_id().
  Result<ClusterId> winner(Duration limit) const;
};

// For a server that has no identity yet; callers use members/first_contact.h.
//
// Asks all servers at once. Returns when most agree, when all have answered, or a moment after the
// first answer. 0: no server is there, or none belongs to a cluster. kPrecondition: a tie between
// clusters. kUnavailable: no server named a cluster within `limit`, but some may still do so.
Task<Result<ClusterId>> plurality_cluster_id(Env& env, std::vector<Address> servers,
                                             Duration limit);

}  // namespace dogfs::nodes
