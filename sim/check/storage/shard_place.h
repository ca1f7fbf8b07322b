#pragma once
// Locates shards and append logs: their folders on a chunk server's disk, the node that owns a
// disk, and the server that a block's row names for each shard. Pure.

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/chunk/shard_file.h"
#include "core/namespace/store/schema.h"
#include "sim/check/linearizability.h"
#include "sim/check/raft/durable_disk.h"

namespace dogfs::sim {

inline constexpr std::string_view kShardsFolder = "shards/";
inline constexpr std::string_view kLogsFolder = "appends/";

// Returns the node id that is written on the disk, or 0 for an empty disk.
NodeId node_on(const DurableDisk& disk);

// Whether the shard file records that a repair or a move wrote it.
bool was_rebuilt(const DurableDisk& disk, const std::string& path);

// Returns the servers that were ever declared gone. Deletions do not wait for their confirmation;
// when they return, their shard reports show what they store.
std::set<NodeId> nodes_given_up(const std::vector<CommittedCommand>& commands);

// Returns the server that the row names for the shard, or 0. The shard's generation may be in use,
// under construction, or awaiting deletion.
NodeId placed_on(const metadata::BlockRow& row, const chunk::ShardName& name);

}  // namespace dogfs::sim
