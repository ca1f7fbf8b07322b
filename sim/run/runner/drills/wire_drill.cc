// Tests that count network bytes, for transfers over a slow link and reads with a nearby replica.
#include <array>
#include <utility>

#include "sim/run/faults/random_faults.h"
#include "sim/run/runner/drills/drill.h"
#include "sim/run/runner/network/wire_fixture.h"

namespace dogfs::sim {
namespace {

constexpr uint64_t kBytesInMegabit = 125'000;

WireCluster generate_wire_cluster(Random& random, bool secure) {
  const ClusterShape shape = generate_drill_shape(random, secure);
  return {
      .metadata = shape.metadata, .chunk = shape.chunk, .policy = shape.policy, .secure = secure};
}

HostLink generate_client_link(Random& random) {
  constexpr std::array<uint64_t, 5> kMegabits = {2, 4, 10, 30, 100};
  const auto rate = [&] { return kMegabits.at(random.below(kMegabits.size())) * kBytesInMegabit; };
  return {.up_bytes_per_second = rate(),
          .down_bytes_per_second = rate(),
          .latency = generate_duration(random, 1ms, random.chance(1, 4) ? 250ms : 40ms),
          .queue = generate_duration(random, 30ms, random.chance(1, 4) ? 1000ms : 200ms)};
}

HostLink client_link_in(const NetworkShape& network) {
  const uint64_t rate = network.client_bits_per_second / 8;
  return {rate, rate, (network.client_round_trip + network.site_round_trip) / 2, network.queue};
}

// Picks one file that takes several reads per shard or, if `many`, a few too large to be packed.
WireTransfer generate_wire_transfer(Random& random, bool puts, bool many) {
  WireTransfer transfer{.by = static_cast<TransferInterface>(random.below(3)), .puts = puts};
  transfer.files = transfer.at_once = many ? static_cast<uint32_t>(random.between(3, 6)) : 1;
  transfer.file_bytes =
      limits::kKiB * (many ? random.between(1100, 1600) : random.between(4096, 7000));
  transfer.warm_ups = static_cast<uint32_t>(random.below(2));
  return transfer;
}

}  // namespace

RunResult run_wire_drill(uint64_t seed, bool secure, std::optional<NetworkShape> network,
                         const RunOptions& options) {
  Random random = Random(seed).fork("wire drill");
  WireFixture fixture(seed, generate_wire_cluster(random, secure), options);
  const WirePlace steady{.link = network ? client_link_in(*network) : generate_client_link(random)};
  // Requests that were sized for the fast link exceed their timeouts once the bandwidth drops.
  WirePlace narrowing{.link = steady.link, .later_link = steady.link};
  narrowing.link.up_bytes_per_second = narrowing.link.down_bytes_per_second = 100 * kBytesInMegabit;
  narrowing.later_link->up_bytes_per_second = narrowing.later_link->down_bytes_per_second =
      2 * kBytesInMegabit;
  const std::pair<WirePlace, WireTransfer> steps[] = {
      {steady, generate_wire_transfer(random, false, false)},
      {steady, generate_wire_transfer(random, false, true)},
      {narrowing, generate_wire_transfer(random, false, random.chance(1, 2))},
      {random.chance(1, 3) ? narrowing : steady,
       generate_wire_transfer(random, true, random.chance(1, 2))},
      {{.link = *narrowing.later_link},
       generate_wire_transfer(random, false, random.chance(1, 2))}};
  if (!fixture.start()) return fixture.drill().result();
  for (const auto& [place, transfer] : steps) {
    WireRecord record = fixture.transfer(place, transfer);
    // Allows twice the bytes: when bandwidth drops, the client suspects slow servers and sends
    // hedged reads, which may duplicate all of so short a transfer.
    if (place.later_link && !transfer.puts) record.bytes_needed *= 2;
    check_wire(record, fixture.drill().violations());
    ++fixture.drill().tally()["wire_transfers"];
  }
  return fixture.drill().result();
}

RunResult run_sites_drill(uint64_t seed, bool secure, const RunOptions& options) {
  Random random = Random(seed).fork("sites drill");
  const auto sites = static_cast<uint32_t>(random.between(2, 3));
  WireFixture fixture(
      seed,
      {.metadata = 1, .chunk = sites, .policy = fmt::format("rep-{}", sites), .secure = secure},
      options);
  if (!fixture.start()) return fixture.drill().result();
  // Reads from each site in turn, so that a fixed order of replicas cannot pass by luck.
  for (Host* near : fixture.drill().cluster().chunk()) {
    WirePlace place{.afar = fixture.drill().cluster().chunk(),
                    .distance = generate_duration(random, 5ms, 60ms)};
    std::erase(place.afar, near);
    const uint64_t bytes = limits::kKiB * (random.chance(1, 2) ? random.between(64, 256) : 1100);
    const WireRecord record =
        fixture.transfer(place, {.by = static_cast<TransferInterface>(random.below(3)),
                                 .files = 4,
                                 .file_bytes = bytes,
                                 .warm_ups = 3,
                                 .warm_up_bytes = bytes});
    check_wire(record, fixture.drill().violations());
    check_near_reads(record, fixture.drill().violations());
    ++fixture.drill().tally()["wire_near_reads"];
  }
  return fixture.drill().result();
}

}  // namespace dogfs::sim
