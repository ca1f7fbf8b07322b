// Uploads that go beyond their capability, take over another client's, or replace a stored shard.

#include "core/proto/chunk.pb.h"
#include "sim/run/workloads/trust/capabilities/raw_upload.h"

namespace dogfs::sim {
namespace {

using UploadMisuseCase = Task<Result<void>> (*)(MisuseFixture& fixture, RawUpload upload);

template <UploadMisuseCase kTrick>
Task<Result<void>> with_upload(MisuseFixture& fixture) {
  CO_TRY(upload, co_await RawUpload::start(fixture));
  auto played = co_await kTrick(fixture, upload);
  co_await upload.abandon(fixture);
  co_return played;
}

std::string shard_of(char filler) { return std::string(RawUpload::kShardBytes, filler); }

Task<Result<void>> read_with_upload(MisuseFixture& fixture, RawUpload upload) {
  CO_TRY_VOID(co_await upload.store(fixture, shard_of('e')));
  co_await fixture.judge(
      {"capability_of_other_operation", upload.shard().name},
      succeeds(call_at(fixture.eve, upload.shard().address, rpc::Method::kShardRead,
                       rpc::serialize(upload.read_request()))));
  co_return Result<void>();
}

// Tries to upload a shard with a future placement version, which the leader could never delete.
Task<Result<void>> begin_later_placement(MisuseFixture& fixture, RawUpload upload) {
  auto request = upload.begin_request();
  request.mutable_origin()->set_placement_version(UINT32_MAX);
  co_await fixture.judge({"upload_of_other_placement", upload.shard().name},
                         succeeds(call_at(fixture.eve, upload.shard().address,
                                          rpc::Method::kShardBegin, rpc::serialize(request))));
  co_return Result<void>();
}

// The user eve begins a shard's upload, and `writer` then tries a forbidden write of `bytes` to it.
Task<Result<void>> try_forbidden_write(MisuseFixture& fixture, RawUpload upload, std::string kind,
                                       MisusingUser& writer, size_t bytes) {
  const std::string address = upload.shard().address;
  CO_TRY(reply, co_await call_at(fixture.eve, address, rpc::Method::kShardBegin,
                                 rpc::serialize(upload.begin_request())));
  proto::ShardBeginReply begun;
  CO_TRY_VOID(rpc::parse(reply.message, begun));
  proto::ShardWriteRequest write;
  write.set_upload(begun.upload());
  co_await fixture.judge(
      {std::move(kind), upload.shard().name},
      succeeds(call_at(writer, address, rpc::Method::kShardWrite, rpc::serialize(write),
                       Buffer::take(std::string(bytes, 'e')))));
  proto::ShardAbortRequest abort;
  abort.set_upload(begun.upload());
  co_return co_await succeeds(
      call_at(fixture.eve, address, rpc::Method::kShardAbort, rpc::serialize(abort)));
}

Task<Result<void>> write_too_much(MisuseFixture& fixture, RawUpload upload) {
  return try_forbidden_write(fixture, std::move(upload), "upload_too_long", fixture.eve,
                             RawUpload::kShardBytes + 1);
}

Task<Result<void>> write_as_other_client(MisuseFixture& fixture, RawUpload upload) {
  return try_forbidden_write(fixture, std::move(upload), "upload_of_other_client", fixture.bob,
                             RawUpload::kShardBytes);
}

// Tries to overwrite a stored shard with other bytes that have the same CRC-32C.
Task<Result<void>> shard_is_replaced(MisuseFixture& fixture, RawUpload upload) {
  // After a longer time, the disk that holds the original bytes may be declared failed.
  const Instant until = fixture.eve.env.now() + 1s;
  std::string forged = shard_of('\0');
  forged.replace(0, 5, "\xf1\x76\xec\x05\x01");
  CO_TRY_VOID(co_await upload.store(fixture, shard_of('\0')));
  CO_TRY_VOID(co_await upload.store(fixture, forged));
  if (fixture.eve.env.now() > until) co_return fail(Code::kDeadline, "the server was slow");
  CO_TRY(stored, co_await call_at(fixture.root, upload.shard().address, rpc::Method::kShardRead,
                                  rpc::serialize(upload.read_request())));
  if (stored.bulk.text() == forged) co_return Result<void>();
  co_return fail(Code::kDenied, "the shard kept its first bytes");
}

Task<Result<void>> replace_shard(MisuseFixture& fixture, RawUpload upload) {
  co_await fixture.judge({"shard_replaced", upload.shard().name},
                         shard_is_replaced(fixture, upload));
  co_return Result<void>();
}

// Tries to commit a block under a false digest, which deduplication would give to other users.
Task<Result<void>> commit_false_digest(MisuseFixture& fixture, RawUpload upload) {
  metadata::CommittedBlock block{.block = upload.block.block,
                                 .generation = upload.block.generation,
                                 .length = upload.block.length,
                                 .digest = Sha256::of("the bytes of another user")};
  for (const metadata::PlacedShard& shard : upload.block.shards)
    block.shards.push_back({.index = shard.index});
  const metadata::CommitBlocks commit{upload.upload.file, upload.upload.epoch, {block}};
  co_await fixture.judge({"digest_believed", ""}, succeeds(fixture.eve.session.execute(commit)));
  co_return Result<void>();
}

}  // namespace

std::vector<MisuseCase> upload_tricks() {
  return {with_upload<read_with_upload>, with_upload<begin_later_placement>,
          with_upload<write_too_much>,   with_upload<write_as_other_client>,
          with_upload<replace_shard>,    with_upload<commit_false_digest>};
}

}  // namespace dogfs::sim
