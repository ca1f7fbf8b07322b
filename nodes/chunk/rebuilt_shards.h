#pragma once
// RebuiltShards: stores the shards that one repair decodes. This server's own shard goes straight
// to its disk, the others to their servers. A server that fails holds up no other: the repair goes
// on while one shard is left. Lives in the frame of the repair's task; one thread.

#include <memory>
#include <optional>
#include <vector>

#include "core/base/buffer.h"
#include "core/base/error.h"
#include "core/chunk/shard_writer.h"
#include "core/env/task.h"
#include "nodes/transport/block_writer.h"

namespace dogfs::chunk {
class Disks;
}

namespace dogfs::nodes {

class RebuiltShards {
 public:
  RebuiltShards(const ShardSender::Parts& parts, chunk::Disks& disks, BlockFormat format,
                metadata::PlacedBlock placed);

  // The transfers to other servers run in `children`.
  Task<Result<void>> begin(Nursery& children);
  // Takes whole cells of each placed shard, in their order, for `block_bytes` bytes of the block.
  Task<Result<void>> write(std::vector<Buffer> shards, uint64_t block_bytes);
  // Completes the writes and returns the durable shards. Fails if no shard is durable.
  Task<Result<std::vector<metadata::DurableShard>>> finish();
  // Discards the unfinished shards. Call it instead of finish().
  Task<> abort();

 private:
  Task<> write_local_shard(Buffer cells);
  void abort_other_shards(Error error);
  Result<void> check_any_left() const;

  const ShardSender::Parts parts_;
  chunk::Disks& disks_;
  const BlockFormat format_;
  const metadata::PlacedBlock placed_;
  std::optional<size_t> own_place_;          // this server's index among the placed shards
  std::unique_ptr<chunk::ShardWriter> own_;  // null if no shard is local, or its write failed
  std::shared_ptr<BlockWriter> others_;      // null if no remote shard is being written
  Error failure_{Code::kInvalid, "the repair names no shard"};  // the last error
};

}  // namespace dogfs::nodes
