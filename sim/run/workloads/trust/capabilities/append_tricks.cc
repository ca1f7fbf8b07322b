// Tests forbidden appends: by a reader, in another writer's name, or committed without a receipt.

#include <map>

#include "core/proto/append.pb.h"
#include "nodes/transport/append_replica.h"
#include "nodes/transport/packer.h"
#include "sim/run/workloads/trust/capabilities/misuse_fixture.h"

namespace dogfs::sim {
namespace {

using metadata::AppendOpened;

constexpr size_t kTrickRecordBytes = 10;

Task<Result<AppendOpened>> open_log(MisuseFixture& fixture, MisusingUser& actor) {
  CO_TRY(opened, co_await actor.session.execute_for<AppendOpened>(metadata::OpenAppend{
                     .path = fixture.path("log"), .create = true, .attributes = {.mode = 0666}}));
  co_return opened.value;
}

// Sends this writer's first record to the block's primary.
Task<Result<proto::AppendRecordReply>> send_record(MisusingUser& actor, AppendOpened opened,
                                                   uint64_t writer, size_t bytes) {
  const metadata::PlacedShard& primary = opened.block.shards.front();
  proto::AppendRecordRequest request;
  *request.mutable_primary() = nodes::append_replica(opened.block.block, opened.block.generation,
                                                     primary.index, primary.node);
  request.set_home(opened.file.home.value);
  request.set_file(opened.file.file.value);
  request.set_epoch(opened.epoch.value);
  request.set_writer(writer);
  request.set_request(1);
  request.set_first_tried(opened.ordinal);
  request.set_capability(primary.capability);
  request.set_receipt_wanted(true);
  CO_TRY(reply, co_await call_at(actor, primary.address, rpc::Method::kAppendRecord,
                                 rpc::serialize(request), Buffer::take(std::string(bytes, 'e'))));
  proto::AppendRecordReply told;
  CO_TRY_VOID(rpc::parse(reply.message, told));
  if (told.outcome() != proto::AppendRecordReply::kStored)
    co_return fail(Code::kUnavailable, "the block takes no record");
  co_return told;
}

Task<Result<void>> append_as_reader(MisuseFixture& fixture) {
  CO_TRY(opened, co_await open_log(fixture, fixture.eve));
  CO_TRY(end, co_await fixture.eve.session.query_for<metadata::FileLocation>(metadata::LocateQuery{
                  .path = fixture.path("log"), .offset = UINT64_MAX, .length = 0}));
  if (end.value.blocks.empty()) co_return fail(Code::kUnavailable, "the block was sealed");
  metadata::PlacedShard& primary = opened.block.shards.front();
  primary.capability = end.value.blocks.back().shards.front().capability;
  const uint64_t writer = fixture.eve.env.random().next();
  co_await fixture.judge({"append_by_reader", primary.name},
                         succeeds(send_record(fixture.eve, opened, writer, kTrickRecordBytes)));
  co_return Result<void>();
}

Task<Result<void>> repetition_earns_receipt(MisuseFixture& fixture, AppendOpened opened) {
  const uint64_t writer = fixture.eve.env.random().next();
  CO_TRY_VOID(co_await send_record(fixture.eve, opened, writer, kTrickRecordBytes));
  CO_TRY(again, co_await send_record(fixture.eve, opened, writer, 2 * kTrickRecordBytes));
  if (!again.receipt().empty()) co_return Result<void>();
  co_return fail(Code::kDenied, "the longer repetition got no receipt");
}

Task<Result<void>> repeat_longer_record(MisuseFixture& fixture) {
  CO_TRY(opened, co_await open_log(fixture, fixture.eve));
  co_await fixture.judge({"receipt_for_repetition", opened.block.shards.front().name},
                         repetition_earns_receipt(fixture, opened));
  co_return Result<void>();
}

Task<Result<void>> records_are_confused(MisuseFixture& fixture, AppendOpened of_eve,
                                        AppendOpened of_bob) {
  const uint64_t writer = fixture.eve.env.random().next();
  CO_TRY(first, co_await send_record(fixture.eve, of_eve, writer, kTrickRecordBytes));
  CO_TRY(second, co_await send_record(fixture.bob, of_bob, writer, kTrickRecordBytes));
  if (first.file_offset() == second.file_offset()) co_return Result<void>();
  co_return fail(Code::kDenied, "each user's record has its own place");
}

Task<Result<void>> name_record_as_other(MisuseFixture& fixture) {
  CO_TRY(of_eve, co_await open_log(fixture, fixture.eve));
  CO_TRY(of_bob, co_await open_log(fixture, fixture.bob));
  if (of_eve.block.block != of_bob.block.block)
    co_return fail(Code::kUnavailable, "the block was sealed");
  co_await fixture.judge({"record_of_other_client", of_eve.block.shards.front().name},
                         records_are_confused(fixture, of_eve, of_bob));
  co_return Result<void>();
}

// Succeeds if the leader accepts the append receipt, even if it then finds the block closed.
Task<Result<void>> receipt_is_believed(MisusingUser& actor, metadata::PutPacked put) {
  auto made = co_await succeeds(actor.session.execute(std::move(put)));
  if (!made && made.error().message.contains("is closed for small files")) co_return Result<void>();
  co_return made;
}

Task<> forge_receipt_fields(MisuseFixture& fixture, metadata::PutPacked honest) {
  if (honest.receipt.empty()) co_return;
  std::map<std::string, metadata::PutPacked> forged;
  const auto with_other = [&](const char* field) -> auto& { return forged[field] = honest; };
  ++with_other("block").block.value;
  ++with_other("offset").block_offset;
  --with_other("length").length;
  with_other("signer").receipt.front() ^= 1;
  std::string& tags = with_other("tag").receipt;
  for (size_t at = sizeof(NodeId); at < tags.size(); at += crypto::kKeyBytes) tags[at] ^= 1;
  for (const auto& [field, put] : forged)
    co_await fixture.judge({"receipt_with_forged_" + field, ""},
                           receipt_is_believed(fixture.eve, put));
}

Task<Result<void>> claim_packed_bytes(MisuseFixture& fixture) {
  MisusingUser& eve = fixture.eve;
  nodes::ServerHealth health;
  nodes::Packer packer({eve.env, eve.rpc, eve.calls, health}, eve.session);
  const std::string path = fixture.path("claimed");
  CO_TRY(packed, co_await packer.store(eve.session, path, std::nullopt,
                                       Buffer::take(std::string(kTrickRecordBytes, 'e'))));
  const metadata::PutPacked honest{.path = path,
                                   .pack = packed.pack,
                                   .block = packed.block,
                                   .block_offset = packed.block_offset,
                                   .length = kTrickRecordBytes,
                                   .receipt = packed.receipt};
  metadata::PutPacked put = honest;
  ++put.block_offset;
  --put.length;
  co_await fixture.judge({"receipt_of_other_range", ""}, succeeds(eve.session.execute(put)));
  put = honest;
  put.receipt.clear();
  co_await fixture.judge({"no_receipt", ""}, succeeds(eve.session.execute(put)));
  co_await fixture.judge({"receipt_of_other_client", ""},
                         succeeds(fixture.bob.session.execute(honest)));
  co_await forge_receipt_fields(fixture, honest);
  co_return Result<void>();
}

}  // namespace

std::vector<MisuseCase> append_tricks() {
  return {append_as_reader, repeat_longer_record, name_record_as_other, claim_packed_bytes};
}

}  // namespace dogfs::sim
