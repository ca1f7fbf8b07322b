#pragma once
// ServerAddresses: where one client finds each chunk server. A location names addresses as of its
// lookup. When a read or a seal stalls, the cluster map is fetched, and overrules all older
// locations. So a move stalls a client once, however many files it has open. Owned by
// MetadataCalls; one thread.

#include <cstdint>
#include <string_view>

#include "core/base/time.h"
#include "core/env/task.h"
#include "core/placement/cluster_map.h"

namespace dogfs::nodes {

class MetadataCalls;

class ServerAddresses {
 public:
  explicit ServerAddresses(MetadataCalls& calls) : calls_(calls) {}

  // The latest known address of a server that a lookup at the time `located` has named.
  std::string_view of(NodeId server, std::string_view named, Instant located) const;
  // Fetches the changes of the cluster map. False: no leader has answered.
  Task<bool> renew();

 private:
  MetadataCalls& calls_;
  placement::ClusterMap map_;
  uint64_t history_ = 0;  // of the KnownWorld; versions of the map count only within one history
  Instant asked_ = Instant::min();
};

}  // namespace dogfs::nodes
