#include "sim/run/workloads/trust/capabilities/raw_upload.h"

#include "core/chunk/shard_file.h"
#include "core/proto/chunk.pb.h"

namespace dogfs::sim {

Task<Result<RawUpload>> RawUpload::start(MisuseFixture& fixture) {
  nodes::Session& session = fixture.eve.session;
  CO_TRY(started, co_await session.execute_for<metadata::UploadStarted>(
                      metadata::StartUpload{.path = fixture.path("upload")}));
  RawUpload out{.upload = started.value};
  auto allocated = co_await session.execute_for<metadata::BlocksAllocated>(
      metadata::AllocateBlocks{.file = out.upload.file,
                               .epoch = out.upload.epoch,
                               .lengths = {kShardBytes * out.upload.policy.data_shards()}});
  if (!allocated) {
    co_await out.abandon(fixture);
    co_return fail(allocated.error());
  }
  out.block = allocated->value.blocks.front();
  co_return out;
}

Task<> RawUpload::abandon(MisuseFixture& fixture) const {
  (void)co_await fixture.eve.session.execute(metadata::AbandonUpload{upload.file, upload.epoch});
}

ec::StripeShape RawUpload::shape() const {
  return {upload.policy.data_shards(), upload.policy.parity_shards(), upload.cell_bytes};
}

proto::ShardBeginRequest RawUpload::begin_request() const {
  proto::ShardBeginRequest request;
  *request.mutable_name() = read_request().name();
  request.set_k(shape().k);
  request.set_m(shape().m);
  request.set_cell_bytes(shape().cell_bytes);
  request.set_expected_bytes(kShardBytes);
  request.set_node(shard().node.value);
  request.mutable_origin()->set_placement_version(kFirstPlacement.value);
  request.mutable_origin()->set_home(upload.file.home.value);
  request.mutable_origin()->set_file(upload.file.file.value);
  request.set_capability(shard().capability);
  return request;
}

Task<Result<void>> RawUpload::store(MisuseFixture& fixture, std::string bytes) const {
  chunk::ShardChecksum checksum(
      {fixture.eve.rpc.identity().cluster, {block.block, shard().index, block.generation}});
  checksum.add_cell(as_bytes(bytes));
  auto request = begin_request();
  request.mutable_whole()->set_block_length(block.length);
  request.mutable_whole()->set_checksum(checksum.value());
  return succeeds(call_at(fixture.eve, shard().address, rpc::Method::kShardBegin,
                          rpc::serialize(request), Buffer::take(std::move(bytes))));
}

proto::ShardReadRequest RawUpload::read_request() const {
  return sim::read_request({.block = block.block, .generation = block.generation},
                           {.index = shard().index, .capability = shard().capability},
                           {0, kShardBytes});
}

}  // namespace dogfs::sim
