#pragma once
// ServerAddresses: where the reads of one Client find each chunk server. A location names addresses
// as of its lookup. When a read stalls, the cluster map is fetched, and overrules all older
// locations. So a move stalls a client once, however many files it has open. One thread.

#include <cstdint>
#include <string>

#include "core/env/task.h"
#include "core/placement/cluster_map.h"
#include "nodes/client/read/file_piece.h"

namespace dogfs::nodes {

class MetadataCalls;

class ServerAddresses {
 public:
  // The latest known address of the server of one of the extent's shards.
  const std::string& of(const KnownExtent& extent, const metadata::LocatedShard& shard) const;
  // Whether `used` has every shard of the extent, on the same server and at its latest address.
  bool are_used_by(const metadata::LocatedBlock& used, const KnownExtent& extent) const;

  // Fetches the changes of the cluster map. False: no leader has answered.
  Task<bool> renew(MetadataCalls& calls);

 private:
  placement::ClusterMap map_;
  uint64_t history_ = 0;  // of the KnownWorld; versions of the map count only within one history
  Instant asked_ = Instant::min();
};

}  // namespace dogfs::nodes
