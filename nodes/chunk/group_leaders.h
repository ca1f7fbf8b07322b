#pragma once
// GroupLeaders: what a chunk server knows of the groups of a partitioned cluster: which group has a
// block, and where its leader is. Heartbeat replies bring the table. It is a hint: a metadata
// server answers only for the groups that it leads. Owned by the Heartbeat; one thread.

#include <cstdint>
#include <map>
#include <optional>

#include "core/base/buffer.h"
#include "core/base/error.h"
#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/env/network.h"
#include "core/env/task.h"
#include "core/proto/messages.h"

namespace dogfs::nodes {

class ServerPaths;

class GroupLeaders {
 public:
  GroupLeaders(ServerPaths& ways, NodeId node, StoreId store)
      : ways_(ways), node_(node), store_(store) {}

  // Updates the table of group leaders from the reply to a heartbeat or a keep-alive pulse.
  void take(const proto::HeartbeatReply& reply);
  // Whether the group table has arrived. Until then all blocks count as the root group's.
  bool known() const { return fencing_token_ != 0; }
  uint64_t digest() const { return digest_; }

  GroupId group_of(BlockId block) const;
  // The leader of the block's group, or null if it has none. Valid until the next take().
  const Address* leader_of(BlockId block) const;
  // The highest block id of the block's group.
  uint64_t end_of_group(BlockId block) const;

  // One attempt, through a relay if need be. Errors of rpc::Client::call, and the server's own.
  Task<Result<Buffer>> call(Address server, proto::ChunkCall request, Duration limit);

 private:
  ServerPaths& ways_;
  const NodeId node_;
  const StoreId store_;
  uint64_t fencing_token_ = 0;
  uint64_t digest_ = 0;
  std::map<GroupId, std::optional<Address>> leaders_{{kRootGroup, std::nullopt}};
};

}  // namespace dogfs::nodes
