#pragma once
// PartService: degraded reads for users who may read only a part of a block. It reads and decodes
// as any reader of the whole block, and answers with the user's bytes alone. Owned by the chunk
// node, which registers it with its rpc server; one thread. Reads wait for their share of memory.

#include "core/env/event.h"
#include "core/rpc/message_codec.h"
#include "nodes/capability/capability_guard.h"
#include "nodes/transport/server_health.h"
#include "nodes/transport/shard_reads.h"

namespace dogfs::rpc {
class Server;
}
namespace dogfs::proto {
class BlockRebuildReply;
class BlockRebuildRequest;
}  // namespace dogfs::proto

namespace dogfs::nodes {

class PartService {
 public:
  PartService(Env& env, rpc::Client& rpc) : env_(env), reads_(env, rpc), ended_(env) {}

  void register_with(rpc::Server& server);

 private:
  // kDeadline: too few shards can be read now; kCorrupt: too few are left.
  Task<Result<rpc::Answer<proto::BlockRebuildReply>>> rebuild(capability::CapabilityGuard guard,
                                                              proto::BlockRebuildRequest request,
                                                              Instant deadline);

  Env& env_;
  ShardReads reads_;
  ServerHealth health_;
  uint64_t held_bytes_ = 0;  // the memory reserved for the reads in flight
  Event ended_;
};

}  // namespace dogfs::nodes
