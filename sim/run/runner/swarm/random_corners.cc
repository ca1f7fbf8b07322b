#include "sim/run/runner/swarm/random_corners.h"

#include <algorithm>
#include <chrono>
#include <tuple>

#include <fmt/format.h>

#include "core/base/random.h"
#include "sim/run/faults/fault_sequence.h"
#include "sim/run/faults/random_faults.h"

namespace dogfs::sim {
namespace {

constexpr Duration kCornersEnd = 50s;

Workload& add_corner_load(Scenario& scenario, uint32_t clients, Mix mix, Duration think) {
  Workload& load = scenario.workload.emplace_back();
  load.until = scenario.until;
  load.clients = clients;
  load.mix = mix;
  load.think = think;
  load.size_max = 1 << 10;
  load.paths = 6;
  return load;
}

FaultSequence sequence_near(Duration at, const Random& random, Scenario& scenario) {
  return {random.fork("sequence", static_cast<uint64_t>(to_ms(at))), at, at + 300ms,
          scenario.faults};
}

// Adds Raft's hard cases, with readers so infrequent that they still call a deposed leader.
void generate_raft_corners(const Random& random, Scenario& scenario) {
  add_corner_load(scenario, 6, {.put = 1, .list = 1, .mkdir = 4, .rename = 4, .remove = 3}, 60ms);
  add_corner_load(scenario, 8, {.stat = 1, .list = 1}, 1500ms);
  for (const Duration at : {2s, 9s, 16s})
    sequence_near(at, random, scenario).entries_of_an_earlier_term();
  for (const Duration at : {23s, 27s, 31s})
    sequence_near(at, random, scenario).leader_wakes_up_deposed();
  sequence_near(34500ms, random, scenario).leader_keeps_one_follower();
}

// Directory totals are requested while files move between groups over slow links. The root group
// keeps its leader, so that its trash clock gets ahead of those of the groups that move.
void generate_group_corners(Random& random, Scenario& scenario) {
  Partitioning& groups = scenario.cluster.groups;
  groups.count = 3;
  groups.early = groups.moves = true;
  groups.every = generate_duration(random, 3s, 5s);
  groups.stripe_names = 2;
  Workload& sums = add_corner_load(scenario, 4, {.put = 2, .rename = 6, .use = 6}, 10ms);
  sums.size_min = 1;
  sums.until = 14s;
  scenario.faults.push_back({.at = 2s,
                             .kind = FaultKind::kClog,
                             .victim = "metadata:all",
                             .peer = {},
                             .amount = random.between(3, 6),
                             .duration = 12s});
}

// Adds failing append primaries, and heavy bit rot: few flips would miss the short-lived files.
void generate_append_corners(Random& random, Scenario& scenario) {
  scenario.cluster.pack = true;
  scenario.cluster.inline_bytes = 0;
  Workload& packed = add_corner_load(scenario, 4, {.put = 1, .get = 8}, 80ms);
  packed.size_max = 8 << 10;
  packed.paths = 24;
  packed.from = 36s;
  for (const Duration at : {39s, 42s, 45s})
    scenario.faults.push_back({.at = at,
                               .kind = FaultKind::kBitRot,
                               .victim = "chunk:damaged",
                               .peer = {},
                               .amount = random.between(200, 400)});
  scenario.appending = {.clients = 3, .files = 3, .size_max = 512, .think = 80ms, .until = 34s};
  for (const Duration at : {15s, 20s, 25s, 30s})
    sequence_near(at, random, scenario).primary_is_alone_and_dies();
}

}  // namespace

Scenario generate_corner_scenario(uint64_t seed) {
  Random random = Random(seed).fork("corners");
  Scenario scenario;
  scenario.name = fmt::format("seed {}", seed);
  scenario.within_budget = true;
  scenario.faults_until = kCornersEnd;
  scenario.until = kCornersEnd + 2s;
  scenario.expect.operations_min = 300;
  scenario.cluster.tick = kSequenceTick;
  scenario.cluster.chunk = 3;
  scenario.cluster.policy = "rep-3";
  scenario.cluster.buggify = random.chance(1, 2);
  if (seed / 20 % 2 == 0) {
    generate_raft_corners(random, scenario);
  } else {
    generate_group_corners(random, scenario);
    generate_append_corners(random, scenario);
  }
  std::ranges::sort(scenario.faults, {}, [](const Fault& fault) {
    return std::tuple(fault.at, fault.kind, fault.victim);
  });
  return scenario;
}

}  // namespace dogfs::sim
