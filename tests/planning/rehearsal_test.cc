#include "sim/rehearsal/rehearsal.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

using Fate = Rehearsal::Fate;

constexpr uint64_t kTerabyte = 1'000'000'000'000;
constexpr uint64_t kHourMs = 3'600'000;

// Six servers of 20 TB in three zones, with rs-2-1; each moves 100 MB a second.
Rehearsal cluster_with(uint64_t terabytes_each) {
  Rehearsal rehearsal{.servers = {},
                      .policy = *placement::Policy::parse("rs-2-1"),
                      .repair_bytes_per_second = 800 << 20};
  for (int i = 0; i < 6; ++i)
    rehearsal.servers.push_back({.name = fmt::format("store-{}", i),
                                 .domain = fmt::format("zone {}", i % 3),
                                 .capacity_bytes = 20 * kTerabyte,
                                 .used_bytes = terabytes_each * kTerabyte,
                                 .shard_bytes = terabytes_each * kTerabyte,
                                 .bytes_per_second = 100'000'000});
  return rehearsal;
}

RehearsalOutcome played(const Rehearsal& rehearsal, uint64_t seed = 1) {
  const RunResult result = rehearse(rehearsal, seed, {});
  CHECK_MESSAGE(result.ok(), (result.ok() ? "" : describe(result.violations.front())));
  return RehearsalOutcome::from(result.tally);
}

TEST_CASE("a rehearsed drain moves the server's bytes at about the speed of its disks") {
  Rehearsal rehearsal = cluster_with(5);
  rehearsal.servers[0].fate = Fate::kDrained;
  const RehearsalOutcome calm = played(rehearsal);
  CHECK(calm.end == RehearsalEnd::kDone);
  CHECK_GE(calm.bytes_moved, 49 * kTerabyte / 10);
  CHECK_GE(calm.ms, 13 * kHourMs);  // 5 TB at 100 MB a second
  CHECK_LE(calm.ms, 40 * kHourMs);
  CHECK_EQ(calm.ms_degraded, 0);
  const RehearsalOutcome rough = played(rehearsal, 2);
  CHECK(rough.end == RehearsalEnd::kDone);
  CHECK_GE(rough.faults, 1);
  CHECK_EQ(rough.blocks_lost, 0);
}

TEST_CASE("a rehearsal foretells that the other servers lack room") {
  Rehearsal rehearsal = cluster_with(18);
  rehearsal.servers[0].fate = Fate::kDrained;
  CHECK(played(rehearsal).end == RehearsalEnd::kOutOfSpace);
}

TEST_CASE("the loss of a zone takes the margin away, and that of two takes the data") {
  Rehearsal rehearsal = cluster_with(2);
  rehearsal.servers[0].fate = rehearsal.servers[3].fate = Fate::kLost;
  const RehearsalOutcome one = played(rehearsal);
  CHECK(one.end == RehearsalEnd::kDone);
  CHECK_EQ(one.blocks_lost, 0);
  CHECK_GE(one.ms_without_margin, kHourMs);
  CHECK_GE(one.bytes_moved, 39 * kTerabyte / 10);
  rehearsal.servers[1].fate = rehearsal.servers[4].fate = Fate::kLost;
  const RehearsalOutcome two = played(rehearsal);
  CHECK_EQ(two.blocks_lost, two.blocks);
}

TEST_CASE("an added server gets shards until it is nearly as full as its zone") {
  Rehearsal rehearsal = cluster_with(12);
  rehearsal.servers.push_back({.name = "new",
                               .domain = "zone 0",
                               .fate = Fate::kAdded,
                               .capacity_bytes = 20 * kTerabyte,
                               .bytes_per_second = 100'000'000});
  const RehearsalOutcome outcome = played(rehearsal);
  CHECK(outcome.end == RehearsalEnd::kDone);
  CHECK_GE(outcome.bytes_moved, 6 * kTerabyte);
  CHECK_LE(outcome.bytes_moved, 10 * kTerabyte);
}

}  // namespace
}  // namespace dogfs::sim
