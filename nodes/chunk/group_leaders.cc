#include "nodes/chunk/group_leaders.h"

#include <utility>

#include "core/namespace/api/slots.h"
#include "core/proto/cluster_messages.h"
#include "core/rpc/message_codec.h"
#include "nodes/transport/relay/server_paths.h"

namespace dogfs::nodes {

void GroupLeaders::take(const proto::HeartbeatReply& reply) {
  fencing_token_ = reply.tenure;
  if (known() && !reply.leaders) return;
  const proto::LeaderTable table = reply.leaders.value_or(proto::LeaderTable());
  digest_ = table.digest;
  leaders_ = {{kRootGroup, std::nullopt}};
  for (const proto::GroupLeader& row : table.groups) {
    if (row.group.value >= metadata::kSlots) continue;
    std::optional<Address>& leader = leaders_[row.group];
    if (auto address = Address::parse(row.address)) leader = *std::move(address);
  }
}

GroupId GroupLeaders::group_of(BlockId block) const {
  return metadata::group_owning_slot(leaders_, slot_of(block))->first;
}

const Address* GroupLeaders::leader_of(BlockId block) const {
  const std::optional<Address>& leader = leaders_.at(group_of(block));
  return leader ? &*leader : nullptr;
}

uint64_t GroupLeaders::end_of_group(BlockId block) const {
  const auto next = leaders_.upper_bound(group_of(block));
  if (next == leaders_.end()) return UINT64_MAX;
  const Slot first(static_cast<uint16_t>(next->first.value));
  return compose_id<BlockId>(first, Incarnation(0), 0).value - 1;
}

Task<Result<Buffer>> GroupLeaders::call(Address server, proto::ChunkCall request, Duration limit) {
  request.node = node_;
  request.store = store_;
  request.tenure = fencing_token_;
  auto outcome = co_await ways_.call({.to = std::move(server),
                                      .method = rpc::Method::kChunkCall,
                                      .message = rpc::serialize(request),
                                      .limit = limit});
  CO_TRY(reply, std::move(outcome.reply));
  co_return std::move(reply.message);
}

}  // namespace dogfs::nodes
