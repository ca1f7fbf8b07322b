#include "sim/check/storage/shard_place.h"

#include "core/chunk/store_identity.h"

namespace dogfs::sim {

NodeId node_on(const DurableDisk& disk) {
  for (const char* path : {"identity", "identity.copy"}) {
    const auto file = disk.find(path);
    if (!file) continue;
    if (const auto identity = chunk::decode_identity(as_bytes(file->bytes))) return identity->node;
  }
  return NodeId(0);
}

bool was_rebuilt(const DurableDisk& disk, const std::string& path) {
  const auto file = disk.find(path);
  if (!file || file->bytes.size() < chunk::kShardFooterBytes) return false;
  const auto footer = chunk::decode_footer(as_bytes(file->bytes).last(chunk::kShardFooterBytes));
  // What damaged bytes said is not known.
  if (!footer) return file->spoiled;
  return footer->origin.placement > kFirstPlacement;
}

std::set<NodeId> nodes_given_up(const std::vector<CommittedCommand>& commands) {
  std::set<NodeId> nodes;
  for (const CommittedCommand& committed : commands)
    if (const auto* set = std::get_if<metadata::SetNodeState>(&committed.command.operation))
      if (set->state == placement::NodeState::kGone) nodes.insert(set->node);
  return nodes;
}

NodeId placed_on(const metadata::BlockRow& row, const chunk::ShardName& name) {
  const auto at = [&](const auto& all) -> NodeId {
    if (name.shard >= all.size()) return NodeId(0);
    if constexpr (requires { all[0].node; }) {
      return all[name.shard].node;
    } else {
      return all[name.shard];
    }
  };
  if (name.generation == row.generation) return at(row.shards);
  if (!row.append) return NodeId(0);
  if (row.append->next && row.append->next->generation == name.generation)
    return at(row.append->next->nodes);
  for (const auto& former : row.append->former)
    if (former.generation == name.generation) return at(former.shards);
  return NodeId(0);
}

}  // namespace dogfs::sim
