#include <algorithm>
#include <bit>
#include <cmath>
#include <vector>

#include "core/placement/placement.h"
#include "sim/durability/burst.h"
#include "sim/durability/markov.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

placement::Policy policy_named(std::string_view text) { return *placement::Policy::parse(text); }

TEST_CASE("the closed form is the textbook's for two copies") {
  // Mean time to loss of two replicas: (3 lambda + mu) / (2 lambda^2), with 100 repairs a year.
  const double years = (3 * 0.02 + 100) / (2 * 0.02 * 0.02);
  const double yearly =
      markov_yearly_loss(single_stripe_model(policy_named("rep-2"), 0.02, kSecondsPerYear / 100));
  CHECK(std::abs(yearly * years - 1) < 1e-4);
}

TEST_CASE("for one stripe the planner's interval holds the closed form") {
  for (const char* policy : {"rep-3", "rs-6-3", "rs-10-4"}) {
    const DurabilityModel model = single_stripe_model(policy_named(policy), 0.02, 140'000);
    const auto estimate = estimate_loss(model, 1);
    REQUIRE(estimate);
    CHECK_MESSAGE(estimate->low <= markov_yearly_loss(model), policy);
    CHECK_MESSAGE(estimate->high >= markov_yearly_loss(model), policy);
    CHECK(estimate->high < 1.1 * estimate->low);
  }
}

TEST_CASE("the planner holds when repair is busy a third of the time") {
  const DurabilityModel model = single_stripe_model(policy_named("rs-4-2"), 0.15, 14'000'000);
  const auto estimate = estimate_loss(model, 1);
  REQUIRE(estimate);
  CHECK(std::abs(estimate->yearly / markov_yearly_loss(model) - 1) < 0.03);
}

TEST_CASE(
    "a billion blocks in two copies are lost whenever another server's disk fails during a "
    "repair") {
  const DurabilityModel model{.hardware = {.servers = 10, .disks = 10},
                              .policy = policy_named("rep-2"),
                              .failures_per_disk_year = 0.02,
                              .blocks = 1e9,
                              .detection_seconds = 600,
                              .repairs_at_once = 10,
                              .repair_seconds = 0.001};
  const auto estimate = estimate_loss(model, 1);
  REQUIRE(estimate);
  const double window = 600 + 1e9 * 2 / 100 / 10 * 0.001;
  CHECK(std::abs(estimate->repair_seconds - window) < 1);
  CHECK(std::abs(estimate->yearly / (100 * 0.02 * 90 * 0.02 * window / kSecondsPerYear) - 1) <
        0.03);
}

TEST_CASE("a further failure does not put off the detection of earlier ones") {
  constexpr double kRate = 0.004;
  constexpr double kYears = 0.02;
  DurabilityModel model = single_stripe_model(policy_named("rs-17-3"), kRate, 1);
  model.detection_seconds = kYears * kSecondsPerYear;
  const auto estimate = estimate_loss(model, 1);
  REQUIRE(estimate);
  // Any of 20 disks fails, and three of the other 19 fail before that is noticed.
  CHECK(std::abs(estimate->yearly / (20 * kRate * 969 * std::pow(kRate * kYears, 3)) - 1) < 0.05);
}

TEST_CASE("servers that die at once lose what the product's placements show") {
  constexpr uint64_t kBlocks = 4000;
  const placement::Policy policy = policy_named("rs-2-1");
  for (const uint32_t zones : {0U, 2U, 3U, 4U}) {
    const DurabilityModel model{
        .hardware = {.servers = 12, .zones = zones}, .policy = policy, .blocks = 20};
    const placement::ClusterMap map = model.hardware.map();
    std::vector<uint32_t> blocks(kBlocks);  // a bit for each server with a shard
    for (uint64_t block = 0; block < kBlocks; ++block) {
      const auto nodes = *placement::place_block(placement::WeightedSpread(), map, policy, block);
      for (const NodeId node : nodes) blocks[block] |= 1U << (node.value - 1);
    }
    double mean = 0;
    double any = 0;
    for (uint32_t dead = 0; dead < 1U << 12; ++dead) {
      if (std::popcount(dead) != 2) continue;  // visits the 66 pairs of dead servers
      const auto lost =
          std::ranges::count_if(blocks, [&](uint32_t on) { return (on & dead) == dead; });
      const double each = static_cast<double>(lost) / kBlocks;
      mean += model.blocks * each / 66;
      any += (1 - std::pow(1 - each, model.blocks)) / 66;
    }
    const BurstLoss loss = estimate_burst(model, 1.0 / 6, 1);
    CHECK_EQ(loss.servers, 2);
    CHECK(std::abs(loss.blocks - mean) < 1e-6);
    CHECK_MESSAGE(std::abs(loss.any - any) < 0.025, zones);
    CHECK_EQ(estimate_burst(model, 0.001, 1).any, 0);
    CHECK(std::abs(estimate_burst(model, 1, 1).blocks - model.blocks) < 1e-6);
  }
}

TEST_CASE("a cluster whose repair cannot keep up gets no figure") {
  CHECK(!estimate_loss(single_stripe_model(policy_named("rs-4-2"), 0.5, kSecondsPerYear), 1));
}

TEST_CASE("the overlap of disks is what the product's placements show") {
  constexpr uint64_t kBlocks = 20'000;
  const Hardware hardware{.servers = 12, .disks = 1, .zones = 4};
  const placement::Policy policy = policy_named("rs-4-2");
  const placement::ClusterMap map = hardware.map();
  Overlap overlap(hardware, policy);
  const std::vector<uint32_t> given = {0, 1};
  std::vector<double> hits(hardware.servers);
  for (uint64_t block = 1; block <= kBlocks; ++block) {
    const auto nodes = *placement::place_block(placement::WeightedSpread(), map, policy, block);
    if (std::ranges::all_of(
            given, [&](uint32_t disk) { return std::ranges::count(nodes, NodeId(disk + 1)); }))
      for (const NodeId node : nodes) ++hits[node.value - 1];
  }
  CHECK(overlap.chance(given, 4) < overlap.chance(given, 2));  // 4 is in the zone of 0
  for (uint32_t disk = 2; disk < hardware.servers; ++disk)
    CHECK(std::abs(hits[disk] / hits[0] - overlap.chance(given, disk)) < 0.03);
  CHECK_EQ(Overlap({.servers = 12, .disks = 2}, policy).chance({0}, 1), 0);
}

}  // namespace
}  // namespace dogfs::sim
