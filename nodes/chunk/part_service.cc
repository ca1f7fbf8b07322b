#include "nodes/chunk/part_service.h"

#include <algorithm>

#include "core/base/limits.h"
#include "core/proto/chunk.pb.h"
#include "core/rpc/client.h"
#include "core/rpc/server.h"
#include "core/rpc/waits.h"
#include "nodes/capability/places.h"
#include "nodes/transport/block_reader.h"

namespace dogfs::nodes {
namespace {

constexpr uint64_t kPartMemoryBytes = 128 * limits::kMiB;
static_assert(limits::kShardReadBytesMax * limits::kShardsMax <= kPartMemoryBytes);
constexpr Duration kPartHedge = waits::kQuickHedge;
constexpr Duration kPartReadLimit = waits::kShardWork;

}  // namespace

void PartService::register_with(rpc::Server& server) {
  server.wait_for_transfers(rpc::Method::kBlockRebuild, reads_.rpc().own_link());
  server.handle<proto::BlockRebuildRequest>(
      rpc::Method::kBlockRebuild, [this](proto::BlockRebuildRequest request, rpc::Call call) {
        return rebuild({env_.trust(), call.peer.principal}, std::move(request), call.deadline);
      });
}

Task<Result<rpc::Answer<proto::BlockRebuildReply>>> PartService::rebuild(
    capability::CapabilityGuard guard, proto::BlockRebuildRequest request, Instant deadline) {
  const ec::ByteRange range{request.offset(), request.length()};
  if (range.length > limits::kShardReadBytesMax)
    co_return fail(Code::kTooLarge, "a read of {} bytes; the most is {}", range.length,
                   limits::kShardReadBytesMax);
  CO_TRY(block, capability::decode_shard_locations(request.places()));
  CO_TRY_VOID(
      guard.check(request.capability(), {.operation = capability::Operation::kRebuild,
                                         .shard = {block.block, request.shard(), block.generation},
                                         .range = range,
                                         .terms = request.places()}));
  const uint64_t fetched = range.length * block.policy.data_shards();
  while (held_bytes_ + fetched > kPartMemoryBytes) co_await ended_.wait();
  struct ExitGuard {
    PartService& service;
    uint64_t bytes;
    ~ExitGuard() {
      service.held_bytes_ -= bytes;
      service.ended_.notify();
    }
  } leave{*this, fetched};
  held_bytes_ += fetched;
  // The answer names the shards that are missing, so it has to come before the caller gives up.
  const Instant now = env_.now();
  const Duration limit = (std::min(deadline, now + kPartReadLimit) - now) * 9 / 10;
  CO_TRY(reader,
         BlockReader::create({env_, reads_, health_, kPartHedge, limit}, block, block.cell_bytes));
  auto bytes = co_await reader->read(range, request.trace());
  if (!bytes && bytes.error().is(Code::kUnavailable))
    co_return fail(Code::kDeadline, "{}", bytes.error().message);
  if (!bytes) co_return fail(std::move(bytes).error());
  rpc::Answer<proto::BlockRebuildReply> answer;
  answer.message.set_rebuilt_bytes(bytes->rebuilt_bytes);
  answer.bulk = Buffer::join(bytes->pieces);
  co_return answer;
}

}  // namespace dogfs::nodes
