// Checks stand-ins, the replicas written when too few servers are up for erasure coding. They must
// tolerate as many losses as the requested policy, and be converted once all servers are back.

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <variant>

#include "core/placement/policy.h"
#include "sim/run/workloads/workload.h"
#include "sim/world/host.h"

namespace dogfs::sim {
namespace {

constexpr Duration kStandInsConvertedWithin = 120s;

class StandInWatch final : public WorkloadRun {
 public:
  explicit StandInWatch(const RunContext& run) : run_(run), cluster_(run.simulation->cluster) {}

  void verify() override { deadline_ = cluster_.now() + kStandInsConvertedWithin; }

  bool verified() override {
    const metadata::StateMachine& state = run_.simulation->census.state();
    const uint64_t left = state.counters().stand_in_blocks;
    const bool all_back = std::ranges::none_of(
        cluster_.chunk(), [&](Host* host) { return cluster_.is_excused(*host); });
    if (left == 0 || !all_back || !run_.scenario.expect.durable) return true;
    if (cluster_.now() < deadline_) return false;
    run_.violations.add(
        {.oracle = Oracle::kRedundancy, .limit = limit_text(kStandInsConvertedWithin)},
        "all chunk servers are back, and {} blocks are still stand-in replicas", left);
    return true;
  }

  void find_violations(const RunEvidence& evidence) override {
    std::map<metadata::FileHandle, placement::Policy> asked;
    for (const CommittedCommand& committed : evidence.log->commands()) {
      if (const auto* started = answer_as<metadata::UploadStarted>(committed))
        asked[started->file] = started->policy;
      const auto* allocation = std::get_if<metadata::AllocateBlocks>(&committed.command.operation);
      const auto* given = answer_as<metadata::BlocksAllocated>(committed);
      if (allocation == nullptr || given == nullptr || !asked.contains(allocation->file)) continue;
      if (given->policy != asked.at(allocation->file))
        check_stand_ins(*given, asked.at(allocation->file), committed.when);
    }
  }

  void count(Tally& tally) const override { tally["stand_in_blocks"] += blocks_.size(); }

 private:
  void check_stand_ins(const metadata::BlocksAllocated& given, const placement::Policy& asked,
                       std::optional<Instant> when) {
    for (const metadata::PlacedBlock& block : given.blocks) blocks_.insert(block.block);
    const placement::Policy& stored = given.policy;
    if (stored.is_weaker_than(asked) ||
        stored.min_shards() - stored.data_shards() < asked.min_shards() - asked.data_shards())
      run_.violations.add({.oracle = Oracle::kDurability, .when = when},
                          "{} stood in for {}, which survives more losses", stored.text(),
                          asked.text());
  }

  const RunContext& run_;
  const Cluster& cluster_;
  Instant deadline_;
  std::set<BlockId> blocks_;
};

// Adds a read-only client to some runs without packs, to exercise erasure decoding while servers
// fail. Reads of replicas, and of packs that are still append logs, decode nothing.
void generate_degraded_reader(Random random, Scenario& scenario) {
  Workload load = scenario.workload.front();
  const bool has_small_blocks = !scenario.cluster.pack &&
                                load.size_max > scenario.cluster.inline_bytes &&
                                load.size_max <= 64 << 10;
  if (!has_small_blocks || !random.chance(1, 3)) return;
  load.clients = load.at_once = 1;
  load.mix = {.get = 1};
  load.think = 100ms;
  load.until = scenario.faults_until;
  scenario.workload.push_back(load);
}

}  // namespace

WorkloadKind stand_in_workload() {
  return {.name = "the stand-in replicas",
          .is_in = in_every_run,
          .make = make_workload<StandInWatch>,
          .verifies = "all stand-in replicas were converted",
          .draw = generate_degraded_reader,
          .floors = {{"stand_in_blocks", 71}}};
}

}  // namespace dogfs::sim
