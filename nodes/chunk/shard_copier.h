#pragma once
// copy_shard(): copies an intact shard from one server to another, which reads 1/k of the bytes
// that a rebuild would. Both servers verify the bytes that they send and store. The copy counts
// only if its checksum matches the block's row.

#include "core/base/error.h"
#include "core/chunk/shard_file.h"
#include "core/env/task.h"
#include "core/namespace/api/queries.h"
#include "nodes/transport/shard_sender.h"

namespace dogfs::nodes {

class RepairPace;

// `to` names the shard and who gets it. Errors are those of either server; kCorrupt: the copy has
// another checksum than `from`.
Task<Result<metadata::DurableShard>> copy_shard(ShardSender::Parts parts, RepairPace& pace,
                                                metadata::LocatedShard from, uint64_t block_length,
                                                ShardSender::Target to);

}  // namespace dogfs::nodes
