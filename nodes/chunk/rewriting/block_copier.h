#pragma once
// BlockCopier: the steps that all rewrites share. It reads stored blocks, and encodes bytes from
// any source into placed shards. Owned by the chunk node; one thread, any number of copies.

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "core/base/buffer.h"
#include "core/base/error.h"
#include "core/env/task.h"
#include "core/namespace/api/commands.h"
#include "core/namespace/api/locations.h"
#include "core/placement/reserve.h"
#include "nodes/transport/server_health.h"
#include "nodes/transport/shard_reads.h"

namespace dogfs {
class Nursery;
}

namespace dogfs::nodes {

class BlockReader;
class BlockWriter;
class MetadataCalls;

// Whether the error says that the block is gone, or that another server has done the work.
inline bool needs_no_rewrite(const Error& error) {
  return error.is(Code::kNotFound) || error.is(Code::kPrecondition);
}

class BlockCopier {
 public:
  struct Parts {
    Env& env;
    rpc::Client& rpc;
    MetadataCalls& metadata;
    ClusterId cluster;
  };
  explicit BlockCopier(const Parts& parts) : parts_(parts) {}

  using Read = std::function<Task<Result<Buffer>>(uint64_t offset, size_t length)>;
  struct Copy {
    metadata::ConversionBegun to;
    Read read;
    metadata::FileHandle file = {};  // stored in shards, for recovery without metadata
    placement::SpaceUse room_use = placement::SpaceUse::kNewData;
    bool needs_all_shards = true;
  };

  // Allocates servers for a new block, by sending `operation`: a BeginConversion or a ReserveBlock.
  Task<Result<metadata::ConversionBegun>> place(metadata::Operation operation);
  Task<Result<std::vector<metadata::DurableShard>>> write(Copy copy);
  // Writes the next generation of a block, and commits it.
  Task<Result<void>> convert(Copy copy);

  Task<Result<metadata::LocatedBlock>> locate(BlockId block);
  Result<Read> reader_of(const metadata::LocatedBlock& block);
  const Parts& parts() const { return parts_; }

 private:
  static Task<> stream(Nursery& children, std::shared_ptr<BlockWriter> writer, Copy copy,
                       Result<metadata::CommittedBlock>& written);

  const Parts parts_;
  ServerHealth health_;
  ShardReads reads_{parts_.env, parts_.rpc};
  uint64_t copied_bytes_ = 0;
};

}  // namespace dogfs::nodes
