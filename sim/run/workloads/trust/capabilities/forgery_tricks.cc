// Genuine capabilities and tickets in which a single field is changed. The request agrees with the
// changed field, so only the signature can stop it.

#include <map>

#include "core/proto/chunk.pb.h"
#include "core/trust/trust.h"
#include "nodes/capability/capability.h"
#include "sim/run/workloads/trust/capabilities/misuse_fixture.h"

namespace dogfs::sim {
namespace {

using capability::Capability;

constexpr size_t kCapabilityTagBytes = 16;

// Succeeds if the chunk server accepts the capability, even if it then does not find the shard.
Task<Result<void>> capability_is_believed(MisusingUser& actor, std::string address,
                                          proto::ShardReadRequest request) {
  const auto read =
      co_await call_at(actor, address, rpc::Method::kShardRead, rpc::serialize(request));
  if (read || read.error().is(Code::kNotFound)) co_return Result<void>();
  co_return fail(read.error());
}

Task<Result<void>> forge_capability_fields(MisuseFixture& fixture) {
  CO_TRY(block, co_await fixture.whole());
  const metadata::LocatedShard genuine = block.shards.front();
  const auto claims = capability::decode_unverified(genuine.capability);
  if (!claims) co_return fail(Code::kUnavailable, "the leader has no key for {}", genuine.name);
  std::map<std::string, Capability> forged;
  const auto with_other = [&](const char* field) -> Capability& { return forged[field] = *claims; };
  with_other("kind").kind = capability::Kind::kTail;
  ++with_other("block").shard.block.value;
  ++with_other("generation").shard.generation.value;
  ++with_other("shard").shard.shard;
  ++with_other("offset").range.offset;
  ++with_other("length").range.length;
  ++with_other("epoch").epoch;
  with_other("terms").terms += 'x';
  const crypto::Key client = fixture.eve.env.trust()->identity()->proof.key;
  for (const auto& [field, changed] : forged) {
    metadata::LocatedShard shard = genuine;
    shard.capability = capability::sign(changed, crypto::Mac(client), client);
    shard.capability.resize(shard.capability.size() - kCapabilityTagBytes);
    shard.capability += genuine.capability.substr(genuine.capability.size() - kCapabilityTagBytes);
    shard.index = changed.shard.shard;
    block.block = changed.shard.block;
    block.generation = changed.shard.generation;
    co_await fixture.judge(
        {"capability_with_forged_" + field, shard.name},
        capability_is_believed(fixture.eve, shard.address,
                               read_request(block, shard, {changed.range.offset, 1})));
  }
  co_return Result<void>();
}

// Succeeds if the leader accepts the ticket that proves an open. It rejects one as "not found".
Task<Result<void>> opening_is_believed(MisusingUser& actor, metadata::FileHandle file,
                                       metadata::Opening opening) {
  const metadata::LocateQuery query{
      .file = file, .reading = metadata::Reading::kStored, .opening = std::move(opening)};
  auto found = co_await succeeds(actor.session.query(query));
  if (!found && found.error().is(Code::kNotFound)) found.error().code = Code::kDenied;
  co_return found;
}

// Forges each field of an open file's ticket. Moves the file first: only then is the ticket used.
Task<Result<void>> forge_opening_fields(MisuseFixture& fixture) {
  MisusingUser& eve = fixture.eve;
  CO_TRY_VOID(co_await fixture.whole());
  CO_TRY(other, co_await eve.client.attributes(fixture.path("whole")));
  const std::string path = fixture.path(fmt::format("opened-{:x}", eve.env.random().next()));
  CO_TRY_VOID(co_await eve.client.copy(fixture.path("whole"), path, false));
  CO_TRY(opened, co_await eve.session.query_for<metadata::FileLocation>(
                     metadata::LocateQuery{.path = path, .reading = metadata::Reading::kStored}));
  CO_TRY_VOID(co_await eve.client.rename(path, fixture.path("moved")));
  const metadata::FileHandle file = opened.value.file;
  metadata::Opening opening = opened.value.opening;
  CO_TRY_VOID(co_await opening_is_believed(eve, file, opening));
  co_await fixture.judge({"opening_with_forged_file", ""},
                         opening_is_believed(eve, {other.home, other.id}, opening));
  co_await fixture.judge({"opening_with_forged_client", ""},
                         opening_is_believed(fixture.bob, file, opening));
  opening.path += 'x';
  co_await fixture.judge({"opening_with_forged_path", ""}, opening_is_believed(eve, file, opening));
  co_return Result<void>();
}

}  // namespace

std::vector<MisuseCase> forgery_cases() { return {forge_capability_fields, forge_opening_fields}; }

}  // namespace dogfs::sim
