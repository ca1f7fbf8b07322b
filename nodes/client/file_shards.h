#pragma once
// FileShards: where the shards of a file lie, and what their servers say of each when they are
// asked: not whether its bytes are sound, which reading them tells, but that its file is there and
// has the checksum that the metadata demand.

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/base/error.h"
#include "core/env/task.h"
#include "core/namespace/queries.h"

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
    kNone,    // the metadata know that it is missing
    kLost,    // they do not: its server has not got it, or another one
    kSilent,  // its server did not answer
  };
  uint32_t index = 0;
  NodeId node;  // 0: none
  State state = State::kNone;
  std::string trouble;  // of kLost and kSilent
};

struct BlockShards {
  metadata::LocatedBlock block;
  std::vector<ShardPlace> shards;  // all that the policy has, by index
  size_t count(ShardPlace::State state) const;
  // So many have to be there for the block to be read.
  size_t needed() const { return block.log ? 1 : block.policy.data_shards(); }
};

struct FileShards {
  uint64_t length = 0;
  bool in_metadata = false;  // its bytes are: it has no blocks
  std::vector<BlockShards> blocks;
};

// Blocks that were asked about before, as they are shared by many small files, by placement.
using KnownShards = std::map<std::pair<BlockId, PlacementVersion>, std::vector<ShardPlace>>;

// kNotFound; kPrecondition: it is a directory; kUnavailable.
Task<Result<FileShards>> find_shards(Env& env, rpc::Client& rpc, Session& session, std::string path,
                                     KnownShards& known);

}  // namespace dogfs::nodes
