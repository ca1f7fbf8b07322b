// Users who misuse their capabilities (capabilities/misuse_fixture.h), and users whose capabilities
// expire.

#include "core/ec/codec.h"
#include "core/proto/chunk.pb.h"
#include "nodes/capability/capability.h"
#include "nodes/client/appender.h"
#include "nodes/client/open_file.h"
#include "nodes/transport/block_writer.h"
#include "nodes/transport/server_health.h"
#include "sim/run/workloads/trust/capabilities/raw_upload.h"
#include "sim/run/workloads/trust/intruder.h"

namespace dogfs::sim {
namespace {

constexpr const char* kTrickDirectory = "/opened-capabilities";
constexpr const char* kTrickPolicy =
    R"({"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:*","Resource":)"
    R"(["arn:aws:s3:::opened-capabilities","arn:aws:s3:::opened-capabilities/*"]}]})";
constexpr Duration kExpiryWaitMax = 15s;

// Skips a server that does not require credentials yet, since it would serve the request.
Task<> check_misuse(Intruder& intruder, Misuse misuse, uint64_t since, Task<Result<void>> request) {
  if (!misuse.server.empty()) {
    const Host* server = intruder.scene().cluster.find(misuse.server);
    if (server == nullptr || !intruder.knows(*server, since)) co_return;
  }
  const AccessAttempt access_attempt{
      .kind = misuse.kind, .act = "a request", .server = misuse.server, .since = since};
  (void)co_await intruder.record_attempt(access_attempt, std::move(request));
}

MisusingUser& actor_as(Intruder& intruder, const trust::ClientCredentials& credentials) {
  nodes::ClientOptions options = intruder.scene().cluster.client_options();
  options.pack = true;
  auto& actor =
      intruder.keep<MisusingUser>(intruder.env_as(Keyring::trust_of(credentials)), options);
  intruder.spawn(actor.client.run());
  intruder.spawn(actor.rpc.run());
  return actor;
}

Task<Result<MisuseFixture*>> set_stage(Intruder& intruder) {
  for (const char* name : {"trickster", "accomplice"})
    CO_TRY_VOID(co_await intruder.user(name, kTrickPolicy));
  if (!intruder.scene().done.contains(kTrickDirectory))
    CO_TRY_VOID(co_await intruder.root().make_directory(kTrickDirectory, true, std::nullopt));
  intruder.scene().done.insert(kTrickDirectory);
  co_return &intruder.keep<MisuseFixture>(
      actor_as(intruder, Keyring::credentials_of("trickster")),
      actor_as(intruder, Keyring::credentials_of("accomplice")),
      actor_as(intruder, Keyring::root()),
      fmt::format("{}/{}-", kTrickDirectory, intruder.host().name()),
      [&intruder](Misuse misuse, Task<Result<void>> request) {
        return check_misuse(intruder, std::move(misuse), 0, std::move(request));
      });
}

Task<> run_misuse_case(Intruder& intruder) {
  const auto fixture = co_await set_stage(intruder);
  const std::vector<MisuseCase> tricks = all_misuse_cases();
  const MisuseCase trick = tricks[intruder.random().below(tricks.size())];
  const auto played = fixture ? co_await trick(**fixture) : fail(fixture.error());
  if (!played) intruder.env().log().info("a trick is not played: {}", played.error());
}

// Writes a block whose capability has expired. A denial shows only in the error's message.
Task<Result<void>> settle_late(MisuseFixture& fixture, RawUpload upload, Nursery& children) {
  const ec::StripeShape shape = upload.shape();
  CO_TRY(codec, ec::Codec::create(shape.k, shape.m));
  struct Sending {
    nodes::ServerHealth health;
    uint64_t copied_bytes = 0;
  } sending;
  MisusingUser& eve = fixture.eve;
  const auto writer = std::make_shared<nodes::BlockWriter>(
      nodes::ShardSender::Parts{eve.env, eve.rpc, sending.health, sending.copied_bytes, 0,
                                &eve.calls},
      kTrickCallLimit,
      nodes::BlockFormat{.cluster = eve.rpc.identity().cluster,
                         .policy = upload.upload.policy,
                         .shape = shape,
                         .codec = std::make_shared<const ec::Codec>(std::move(codec)),
                         .file = upload.upload.file},
      upload.block);
  children.spawn(nodes::BlockWriter::run(writer));
  auto settled = co_await writer->write(Buffer::take(std::string(upload.block.length, 'e')));
  writer->end();
  if (settled) settled = co_await succeeds(writer->settle());
  writer->stop();
  co_await children.join();
  if (!settled && settled.error().message.contains("has expired"))
    co_return fail(Code::kDenied, "{}", settled.error().message);
  co_return settled;
}

Task<> upload_late(Intruder& intruder, MisuseFixture& fixture, RawUpload upload,
                   Nursery& children) {
  // A real put places its block again if the servers have moved meanwhile.
  if (nodes::ServerAddresses& latest = fixture.eve.session.calls().chunk_servers();
      co_await latest.renew())
    for (metadata::PlacedShard& shard : upload.block.shards)
      shard.address = latest.of(shard.node, shard.address, Instant::min());
  // A short lease ends before the capability does, and takes the right to upload with it.
  const metadata::RenewLease renewal{.file = upload.upload.file, .epoch = upload.upload.epoch};
  if (co_await fixture.eve.session.execute(renewal))
    (void)co_await intruder.record_attempt({.kind = "late_upload", .act = "put", .entitled = true},
                                           settle_late(fixture, upload, children));
  co_await upload.abandon(fixture);
}

// Keeps a location, an open file, an appender and an allocated block until all have expired.
Task<Result<void>> use_after_expiry(Intruder& intruder, MisuseFixture& fixture) {
  const SecurityOperator& security = intruder.scene().security;
  CO_TRY_VOID(co_await fixture.whole());
  CO_TRY(file, co_await fixture.eve.client.open(fixture.path("whole")));
  auto appender = co_await fixture.eve.client.open_append(fixture.path("idle"), {.limit = 5s});
  CO_TRY(upload, co_await RawUpload::start(fixture));
  CO_TRY(block, co_await fixture.whole());
  const metadata::LocatedShard& shard = block.shards.front();
  const auto claims = capability::decode_unverified(shard.capability);
  const Instant until = intruder.env().now() + kExpiryWaitMax;
  const auto has_expired = [&] {
    return claims && security.state().capability_epoch >= claims->epoch + 2;
  };
  while (!has_expired() && intruder.env().now() < until)
    co_await intruder.env().sleep(Intruder::kPause);
  if (!has_expired()) {
    co_await upload.abandon(fixture);
    co_return fail(Code::kDeadline, "the epoch has not passed");
  }
  const uint64_t since = security.state().version;
  co_await intruder.env().sleep(1s);  // until the chunk servers learn of the expiry
  co_await check_misuse(intruder, {"expired_capability", shard.name}, since,
                        succeeds(call_at(fixture.eve, shard.address, rpc::Method::kShardRead,
                                         rpc::serialize(read_request(block, shard, {0, 1})))));
  (void)co_await intruder.record_attempt({.kind = "late_read", .act = "read", .entitled = true},
                                         file->read(0, file->length()));
  if (appender)
    (void)co_await intruder.record_attempt(
        {.kind = "late_append", .act = "append", .entitled = true},
        (*appender)->append(Buffer::copy("late")));
  co_await nursery(intruder.env(), [&](Nursery& children) {
    return upload_late(intruder, fixture, upload, children);
  });
  co_return Result<void>();
}

// Runs only once per run, since it waits for seconds.
Task<> outlast_capabilities(Intruder& intruder) {
  const auto fixture = co_await set_stage(intruder);
  if (!fixture || !intruder.scene().done.insert("outlast capabilities").second) co_return;
  if (const auto used = co_await use_after_expiry(intruder, **fixture); !used)
    intruder.env().log().info("no capability is outlasted: {}", used.error());
}

}  // namespace

std::vector<Intrusion> capability_attempts() {
  return {{run_misuse_case, 18}, {outlast_capabilities, 2}};
}

}  // namespace dogfs::sim
