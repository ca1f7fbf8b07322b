#include "nodes/metadata/requests/recall_reader.h"

#include <string>
#include <utility>

#include "core/base/buffer.h"
#include "core/namespace/rules/rewriting/inline_recall.h"
#include "core/namespace/store/tables.h"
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

}  // namespace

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
    if (!bytes)
      co_return fail(Code::kUnavailable, "the small files cannot be read to join them: {}",
                     bytes.error().message);
    const Buffer whole = Buffer::join(bytes->pieces);
    out.push_back({block.block, block.block_offset, block.length, std::string(whole.text())});
  }
  co_return out;
}

}  // namespace dogfs::nodes
