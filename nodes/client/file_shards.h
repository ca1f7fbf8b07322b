#pragma once
// FileShards: where the shards of a file are stored, and the state that their servers report:
// whether each shard exists with the checksum that the metadata expect and, on request, whether its
// bytes are intact.

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/base/error.h"
#include "core/env/task.h"
#include "core/namespace/api/queries.h"

namespace dogfs {
class Env;
}
namespace dogfs::rpc {
class Client;
}

namespace dogfs::nodes {

class Session;

struct ShardPlace {
  enum class State {
    kThere,
    kNone,    // the metadata record the shard as missing
    kLost,    // the metadata list the shard, but its server lacks it or has a different one
    kSilent,  // the shard's server did not answer
  };
  uint32_t index = 0;
  NodeId node;  // 0 if no server has the shard
  State state = State::kNone;
  std::string trouble;  // the error text for kLost and kSilent
  bool leaves = false;  // the shard's server is being drained
};

struct BlockShards {
  metadata::LocatedBlock block;
  std::vector<ShardPlace> shards;  // every shard of the storage policy, by index
  size_t count(ShardPlace::State state) const;
  // The number of shards that are required to read the block.
  size_t needed() const {
    if (block.open_end()) return metadata::append_seal_quorum(shards.size());
    return block.log ? 1 : block.policy.data_shards();
  }
};

struct FileShards {
  uint64_t length = 0;
  bool in_metadata = false;  // the file's bytes are inline, so it has no blocks
  std::vector<BlockShards> blocks;
};

// Options and cached results that find_shards() calls for many files share.
struct KnownShards {
  bool verify = false;  // servers read and verify each whole shard
  // Results for blocks that were checked already, since many small files can share a block.
  std::map<std::pair<BlockId, PlacementVersion>, std::vector<ShardPlace>> blocks;
};

// Checks each shard of a file at its server. kNotFound; kPrecondition: a directory; kUnavailable.
Task<Result<FileShards>> find_shards(Env& env, rpc::Client& rpc, Session& session, std::string path,
                                     metadata::FileHandle file, KnownShards& known);

}  // namespace dogfs::nodes
