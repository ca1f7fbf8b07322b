#include "sim/run/workloads/trust/capabilities/misuse_fixture.h"

#include "core/proto/chunk.pb.h"
#include "core/trust/trust.h"
#include "nodes/client/memory_stream.h"

namespace dogfs::sim {
namespace {

// Longer than a frame of an encrypted file, which can be truncated only between frames.
constexpr size_t kStagedFileBytes = 40'000;
constexpr size_t kStagedPartBytes = 100;

}  // namespace

MisusingUser::MisusingUser(Env& own, const nodes::ClientOptions& options)
    : env(own),
      client(own, options),
      rpc(own, {.cluster = options.cluster}),
      calls(own, rpc, {.servers = options.metadata}),
      session(own, calls, kTrickCallLimit, std::nullopt) {}

Task<Result<metadata::LocatedBlock>> MisuseFixture::locate(std::string name) {
  CO_TRY(found, co_await eve.session.query_for<metadata::FileLocation>(metadata::LocateQuery{
                    .path = path(name), .reading = metadata::Reading::kStored}));
  const auto& blocks = found.value.blocks;
  if (blocks.empty() || blocks.front().shards.empty())
    co_return fail(Code::kPrecondition, "{} has no shards", path(name));
  co_return blocks.front();
}

Task<Result<metadata::LocatedBlock>> MisuseFixture::file(std::string name,
                                                         nodes::PutOptions options) {
  auto found = co_await locate(name);
  if (found || !found.error().is(Code::kNotFound)) co_return found;
  nodes::MemorySource bytes(std::string(kStagedFileBytes, 'e'));
  CO_TRY_VOID(co_await eve.client.put(path(name), bytes, std::move(options)));
  co_return co_await locate(name);
}

Task<Result<metadata::LocatedBlock>> MisuseFixture::whole(std::string name) {
  return file(std::move(name), {.in_blocks = true});
}

Task<Result<metadata::LocatedBlock>> MisuseFixture::part() {
  auto found = co_await locate("part");
  if (found && found->length < found->block_length) co_return found;
  CO_TRY_VOID(co_await whole());
  CO_TRY_VOID(co_await eve.client.copy(path("whole"), path("part"), true));
  CO_TRY_VOID(co_await eve.client.truncate(path("part"), kStagedPartBytes));
  CO_TRY(cut, co_await locate("part"));
  if (cut.length == cut.block_length) co_return fail(Code::kPrecondition, "the copy is not cut");
  co_return cut;
}

std::vector<MisuseCase> all_misuse_cases() {
  std::vector<MisuseCase> all;
  for (const auto& some : {read_tricks(), upload_tricks(), append_tricks(), forgery_cases()})
    all.insert(all.end(), some.begin(), some.end());
  return all;
}

proto::ShardReadRequest read_request(const metadata::LocatedBlock& block,
                                     const metadata::LocatedShard& shard, ec::ByteRange range) {
  proto::ShardReadRequest request;
  request.mutable_name()->set_block(block.block.value);
  request.mutable_name()->set_shard(shard.index);
  request.mutable_name()->set_generation(block.generation.value);
  request.set_offset(range.offset);
  request.set_length(range.length);
  request.set_capability(shard.capability);
  return request;
}

Task<Result<rpc::Reply>> call_at(MisusingUser& actor, std::string address, rpc::Method method,
                                 Buffer message, Buffer bulk) {
  // A client learns from a metadata server which certificate authority to trust.
  if (actor.env.trust()->authorities().empty())
    CO_TRY_VOID(co_await actor.session.query(metadata::MapQuery{}));
  CO_TRY(server, Address::parse(address));
  co_return co_await actor.rpc.call(server, method, std::move(message), kTrickCallLimit,
                                    std::move(bulk));
}

}  // namespace dogfs::sim
