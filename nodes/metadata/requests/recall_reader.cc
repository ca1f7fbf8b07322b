#include "nodes/metadata/requests/recall_reader.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/buffer.h"
#include "core/namespace/rules/rewriting/inline_recall.h"
#include "core/namespace/store/tables.h"
#include "core/rpc/client.h"
#include "core/rpc/waits.h"
#include "nodes/metadata/partition/joint_reader.h"
#include "nodes/metadata/state/metadata_group.h"
#include "nodes/transport/block_reader.h"
#include "nodes/transport/server_health.h"
#include "nodes/transport/shard_reads.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kRecallHedge = waits::kQuickHedge;
// The read timeout: less than the time after which a client resends its request.
constexpr Duration kRecallLimit = waits::kInsideRequest;
// The other voters may be cut off as well.
constexpr Duration kPauseAfterCutOffHandover = 30s;

}  // namespace

// Chunk servers stay live behind such a cut, because other voters relay their heartbeats.
void RecallReader::hand_over_if_cut_off(const metadata::LocatedBlock& block) {
  const auto is_cut_off = [this](const metadata::LocatedShard& shard) {
    const auto address = Address::parse(shard.address);
    return shard.state == placement::NodeState::kLive && address &&
           rpc_.state(*address) != rpc::PeerState::kAlive;
  };
  const auto cut_off = static_cast<size_t>(std::ranges::count_if(block.shards, is_cut_off));
  if (cut_off < block.policy.data_shards() || !group_.leading() || env_.now() < next_handover_)
    return;
  const raft::Core& core = group_.host().core();
  std::vector<raft::Member> heirs = core.configuration().voters;
  std::erase_if(heirs,
                [&](const auto& voter) { return voter == core.self() || !core.is_heard(voter); });
  if (heirs.empty()) return;
  const raft::Member heir = heirs[env_.random().below(heirs.size())];
  env_.log().warning(
      "this server hands group {} to node {}, because it cannot reach {} live chunk servers; check "
      "the firewall between them",
      group_.id(), heir.node, cut_off);
  next_handover_ = env_.now() + kPauseAfterCutOffHandover;
  group_.host().transfer_leadership(heir);
}

Task<Result<std::vector<metadata::RecalledRange>>> RecallReader::read(
    std::vector<metadata::RecalledRange> ranges) {
  std::vector<metadata::LocatedBlock> blocks;
  const auto locate = [&](const metadata::StateMachine& view) {
    blocks = metadata::locate_recalled(view.tables(), ranges);
  };
  if (group_.state().tables().local().partitioned())
    CO_TRY_VOID(co_await reader_.read(locate, ranges.size(), false));
  else
    locate(group_.state());
  ServerHealth health;
  ShardReads reads(env_, rpc_);
  std::vector<metadata::RecalledRange> out;
  for (const metadata::LocatedBlock& block : blocks) {
    CO_TRY(reader, BlockReader::create({env_, reads, health, kRecallHedge, kRecallLimit}, block,
                                       block.cell_bytes));
    const auto bytes = co_await reader->read({block.block_offset, block.length});
    if (!bytes) hand_over_if_cut_off(block);
    if (!bytes)
      co_return fail(Code::kUnavailable, "the small files cannot be read to join them: {}",
                     bytes.error().message);
    const Buffer whole = Buffer::join(bytes->pieces);
    out.push_back({block.block, block.block_offset, block.length, std::string(whole.text())});
  }
  co_return out;
}

}  // namespace dogfs::nodes
