// Tests forbidden reads: with no capability, another client's or block's, or outside the file.

#include <algorithm>

#include "core/proto/chunk.pb.h"
#include "core/trust/trust.h"
#include "nodes/capability/capability.h"
#include "nodes/capability/places.h"
#include "sim/run/workloads/trust/capabilities/misuse_fixture.h"

namespace dogfs::sim {
namespace {

using metadata::LocatedBlock;
using metadata::LocatedShard;

constexpr ec::ByteRange kFirstByte{0, 1};

Task<Result<void>> try_forbidden_read(MisuseFixture& fixture, std::string kind, MisusingUser& actor,
                                      LocatedShard shard, proto::ShardReadRequest request) {
  co_await fixture.judge(
      {std::move(kind), shard.name},
      succeeds(call_at(actor, shard.address, rpc::Method::kShardRead, rpc::serialize(request))));
  co_return Result<void>();
}

Task<Result<void>> read_without_capability(MisuseFixture& fixture) {
  CO_TRY(block, co_await fixture.whole());
  auto request = read_request(block, block.shards.front(), kFirstByte);
  request.clear_capability();
  co_return co_await try_forbidden_read(fixture, "no_capability", fixture.eve, block.shards.front(),
                                        request);
}

Task<Result<void>> read_as_other_client(MisuseFixture& fixture) {
  CO_TRY(block, co_await fixture.whole());
  const LocatedShard& shard = block.shards.front();
  co_return co_await try_forbidden_read(fixture, "capability_of_other_client", fixture.bob, shard,
                                        read_request(block, shard, kFirstByte));
}

Task<Result<void>> read_with_own_signature(MisuseFixture& fixture) {
  CO_TRY(block, co_await fixture.whole());
  LocatedShard shard = block.shards.front();
  const auto claims = capability::decode_unverified(shard.capability);
  if (!claims) co_return fail(Code::kUnavailable, "the leader has no key for {}", shard.name);
  Env& env = fixture.eve.env;
  shard.capability =
      capability::sign(*claims, crypto::Mac(env.secret_key()), env.trust()->identity()->proof.key);
  co_return co_await try_forbidden_read(fixture, "forged_capability", fixture.eve, shard,
                                        read_request(block, shard, kFirstByte));
}

Task<Result<void>> read_other_block(MisuseFixture& fixture) {
  CO_TRY(other, co_await fixture.whole("other"));
  CO_TRY(block, co_await fixture.whole());
  if (other.block == block.block) co_return fail(Code::kUnavailable, "the files share a block");
  for (LocatedShard shard : other.shards) {
    const auto own = std::ranges::find(block.shards, shard.node, &LocatedShard::node);
    if (own == block.shards.end()) continue;
    shard.capability = own->capability;
    co_return co_await try_forbidden_read(fixture, "capability_of_other_block", fixture.eve, shard,
                                          read_request(other, shard, kFirstByte));
  }
  co_return fail(Code::kUnavailable, "the two blocks have no server in common");
}

// `offset` is relative to the block, not to the file's range within the block.
Task<Result<void>> read_outside(MisuseFixture& fixture, std::string kind, LocatedBlock block,
                                uint64_t offset) {
  const uint32_t k = block.policy.data_shards();
  CO_TRY(layout, ec::StripeLayout::create({k, block.policy.parity_shards(), block.cell_bytes},
                                          block.block_length));
  const auto place = layout.locate(offset);
  const auto shard = std::ranges::find(block.shards, place.shard, &LocatedShard::index);
  if (shard == block.shards.end()) co_return fail(Code::kUnavailable, "the shard is lost");
  co_return co_await try_forbidden_read(fixture, std::move(kind), fixture.eve, *shard,
                                        read_request(block, *shard, {place.shard_offset, 1}));
}

Task<Result<void>> read_past_truncation(MisuseFixture& fixture) {
  CO_TRY(block, co_await fixture.part());
  // Reads just after the file's range, or just before it if compaction moved it to a block's end.
  const uint64_t end = block.block_offset + block.length;
  co_return co_await read_outside(fixture, "capability_of_other_range", block,
                                  end < block.block_length ? end : block.block_offset - 1);
}

Task<Result<void>> read_neighbour_in_pack(MisuseFixture& fixture) {
  CO_TRY_VOID(co_await fixture.file("neighbour", {}));
  CO_TRY(block, co_await fixture.file("packed", {}));
  if (block.block_offset == 0) co_return fail(Code::kUnavailable, "the file has no neighbour");
  co_return co_await read_outside(fixture, "neighbour_in_pack", block, block.block_offset - 1);
}

Task<Result<LocatedBlock>> coded_part(MisuseFixture& fixture) {
  CO_TRY(block, co_await fixture.part());
  const uint32_t k = block.policy.data_shards();
  if (k == 1 || block.shards.back().index < k)
    co_return fail(Code::kUnavailable, "the block has no parity");
  co_return block;
}

Task<Result<void>> read_parity(MisuseFixture& fixture) {
  CO_TRY(block, co_await coded_part(fixture));
  co_return co_await try_forbidden_read(fixture, "parity_of_part", fixture.eve, block.shards.back(),
                                        read_request(block, block.shards.back(), kFirstByte));
}

Task<Result<void>> try_forbidden_rebuild(MisuseFixture& fixture, std::string kind,
                                         LocatedBlock block, uint64_t length) {
  const LocatedShard& shard = block.shards.back();
  proto::BlockRebuildRequest request;
  request.set_places(capability::encode_shard_locations(block));
  request.set_shard(shard.index);
  request.set_length(length);
  request.set_capability(shard.capability);
  co_await fixture.judge({std::move(kind), shard.name},
                         succeeds(call_at(fixture.eve, shard.address, rpc::Method::kBlockRebuild,
                                          rpc::serialize(request))));
  co_return Result<void>();
}

Task<Result<void>> rebuild_past_truncation(MisuseFixture& fixture) {
  CO_TRY(block, co_await coded_part(fixture));
  co_return co_await try_forbidden_rebuild(fixture, "rebuild_of_other_range", block,
                                           block.length + 1);
}

// Asks for a rebuild with a false block length, which would map the range to other files' bytes.
Task<Result<void>> rebuild_in_other_layout(MisuseFixture& fixture) {
  CO_TRY(block, co_await coded_part(fixture));
  block.block_length -= block.policy.data_shards();
  co_return co_await try_forbidden_rebuild(fixture, "rebuild_of_other_places", block, block.length);
}

Task<Result<void>> second_read_is_served(MisusingUser& actor, std::string address,
                                         proto::ShardReadRequest request) {
  CO_TRY(reply, co_await call_at(actor, address, rpc::Method::kShardRead, rpc::serialize(request)));
  if (reply.bulk.size() > request.length()) co_return Result<void>();
  co_return fail(Code::kDenied, "only the read with a capability was served");
}

Task<Result<void>> read_in_shared_frame(MisuseFixture& fixture) {
  CO_TRY(block, co_await fixture.whole());
  const LocatedShard& shard = block.shards.front();
  auto request = read_request(block, shard, kFirstByte);
  *request.add_more() = read_request(block, shard, kFirstByte);
  request.mutable_more(0)->clear_capability();
  co_await fixture.judge({"further_read_without_capability", shard.name},
                         second_read_is_served(fixture.eve, shard.address, request));
  co_return Result<void>();
}

}  // namespace

std::vector<MisuseCase> read_tricks() {
  return {read_without_capability,
          read_as_other_client,
          read_with_own_signature,
          read_other_block,
          read_past_truncation,
          read_neighbour_in_pack,
          read_parity,
          rebuild_past_truncation,
          rebuild_in_other_layout,
          read_in_shared_frame};
}

}  // namespace dogfs::sim
