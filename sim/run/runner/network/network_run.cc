#include "sim/run/runner/network/network_run.h"

#include <algorithm>

#include "core/env/nursery.h"
#include "sim/run/runner/network/wire_fixture.h"
#include "sim/world/fabric.h"

namespace dogfs::sim {
namespace {

constexpr uint64_t kNetworkRunSeed = 1;
constexpr uint32_t kSmallTransfers = 16;  // the reported result is the mean of these transfers
constexpr uint64_t kSmallTransferBytes = 64 * limits::kKiB;
constexpr size_t kPlainPieceBytes = 256 * limits::kKiB;
// The same limits as in `dogfs get -r` and `dogfs put -r`.
constexpr uint64_t kPhotosAtOnceMax = 64;
constexpr uint64_t kPhotoMemoryBytes = 160 * limits::kMiB;

Task<> send_plain_bytes(Env& env, Address address, uint64_t bytes) {
  const auto listener = env.network().listen(address);
  auto stream = co_await listener.value()->accept();
  std::string piece(kPlainPieceBytes, 'x');
  co_await stream->async_read_some(asio::buffer(piece), asio::use_awaitable);
  while (bytes > 0)
    bytes -= co_await stream->async_write_some(asio::buffer(piece, bytes), asio::use_awaitable);
}

Task<Result<void>> fetch_plain_bytes(Env& env, Address address, uint64_t bytes) {
  CO_TRY(stream, co_await env.network().connect(address));
  std::string piece(kPlainPieceBytes, 'x');
  co_await stream.async_write_some(asio::buffer(piece, 1), asio::use_awaitable);
  while (bytes > 0)
    bytes -= co_await stream.async_read_some(asio::buffer(piece), asio::use_awaitable);
  co_return Result<void>();
}

Task<> stat_root(nodes::Client& client, Result<void>& outcome) {
  if (const auto found = co_await client.stat("/"); !found) outcome = fail(found.error());
}

Task<Result<void>> stat_as_command(Env& env, nodes::ClientOptions options) {
  nodes::Client client(env, options);
  Result<void> outcome;
  co_await nursery(env, [&](Nursery& children) {
    children.spawn(client.run());
    return stat_root(client, outcome);
  });
  co_return outcome;
}

bool is_small_transfer(NetworkWork work) {
  return work == NetworkWork::kSmallGet || work == NetworkWork::kSmallPut;
}

WireTransfer transfer_for(const NetworkRun& run, NetworkWork work) {
  using enum NetworkWork;
  WireTransfer transfer{.file_bytes = run.large_bytes};
  transfer.puts = work == kPut || work == kPutPhotos || work == kS3Put || work == kMountWrite ||
                  work == kSmallPut;
  if (work == kS3Get || work == kS3Put) transfer.by = TransferInterface::kGateway;
  if (work == kMountRead || work == kMountWrite) transfer.by = TransferInterface::kMount;
  if (transfer.by != TransferInterface::kClient) transfer.warm_ups = 1;
  if (work == kGetPhotos || work == kPutPhotos) {
    transfer.files = run.photos;
    transfer.file_bytes = run.photo_bytes;
    const uint64_t fit = kPhotoMemoryBytes / std::max<uint64_t>(run.photo_bytes, 1);
    transfer.at_once = static_cast<uint32_t>(std::clamp<uint64_t>(fit, 1, kPhotosAtOnceMax));
  }
  if (is_small_transfer(work)) {
    transfer.files = transfer.warm_ups = kSmallTransfers;
    transfer.file_bytes = transfer.warm_up_bytes = kSmallTransferBytes;
  }
  return transfer;
}

WireRecord record_network_work(WireFixture& fixture, const NetworkRun& run, NetworkWork work) {
  const WirePlace place{
      .link = {run.bytes_per_second, run.bytes_per_second, run.round_trip / 2, run.queue}};
  if (work == NetworkWork::kFreshStat)
    return fixture.measure(
        place, [&](Env& env) { return stat_as_command(env, fixture.client_options()); });
  if (work != NetworkWork::kPlainTcp) return fixture.transfer(place, transfer_for(run, work));
  const Address address{"plain-sender", 1};
  Host& sender = fixture.drill().world().add_host(address.host, {});
  sender.boot_with([&](Env& env) { return send_plain_bytes(env, address, run.large_bytes); });
  return fixture.measure(
      place, [&](Env& env) { return fetch_plain_bytes(env, address, run.large_bytes); });
}

}  // namespace

Result<NetworkMeasurement> simulate_network(const NetworkRun& run, NetworkWork work) {
  TRY_VOID(placement::Policy::parse(run.policy));
  const RunOptions options;
  WireFixture fixture(kNetworkRunSeed, {.chunk = run.chunk_servers, .policy = run.policy}, options);
  // The client's link models the whole round trip, so the base latency is negligible.
  fixture.drill().world().fabric().set_options({.latency_min = 20us, .latency_max = 50us});
  WireRecord record;
  if (fixture.start()) record = record_network_work(fixture, run, work);
  if (const Violations& violations = fixture.drill().violations(); !violations.empty())
    record.refusal = violations.kept().front().text;
  if (record.refusal)
    return fail(Code::kUnavailable, "the simulated work failed: {}", *record.refusal);
  const uint32_t times = is_small_transfer(work) ? kSmallTransfers : 1;
  return NetworkMeasurement{(record.ended - record.began) / times, record.bytes_sent / times,
                            record.bytes_received / times};
}

}  // namespace dogfs::sim
