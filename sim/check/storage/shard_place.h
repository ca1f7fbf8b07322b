#pragma once
// Where shards and append logs lie: in which folders of a chunk server's disk, whose disk it is,
// and which server a block's row names for each. Pure.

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

// The node that a disk belongs to, as written on it; 0 on a blank one.
NodeId node_on(const DurableDisk& disk);

// A repair or a move put the shard file there, or was about to: it says so itself.
bool was_rebuilt(const DurableDisk& disk, const std::string& path);

// Servers that counted as gone at some time. Nobody waits for their word on deletions; when they
// come back, their reports tell what they have.
std::set<NodeId> nodes_given_up(const std::vector<CommittedCommand>& commands);

// The server that the row names for a shard of that generation: of the one in use, of one that is
// being made, or of one that is still to be deleted. 0: none.
NodeId placed_on(const metadata::BlockRow& row, const chunk::ShardName& name);

}  // namespace dogfs::sim
