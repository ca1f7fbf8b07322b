// The mixed workload's randomised runs, floors and mutants.

#include <vector>

#include "sim/run/faults/random_faults.h"
#include "sim/run/workloads/mixed/mixed_load.h"
#include "sim/run/workloads/mounts/random_mounts.h"

namespace dogfs::sim {
namespace {

// Gives one seed in 16 the mixed workload, keeping its cluster, groups, security, faults and drill.
void redraw_as_mixed(uint64_t seed, Scenario& scenario) {
  ClusterShape& shape = scenario.cluster;
  if (seed % 16 != 9 || shape.older_build || shape.groups.names > 0) return;
  Random random = Random(seed).fork("mixed");
  adapt_scenario_for_mounts(scenario);
  for (Workload& load : scenario.workload) load.think *= 2;
  scenario.expect.operations_min /= 2;
  shape.claim_silence = 6s;
  scenario.mixed = {.clients = 2,
                    .think = generate_duration(random, 200ms, 400ms),
                    .until = scenario.workload.front().until};
  // Ends clients' clock jumps early, since S3 rightly refuses a client whose clock is wrong.
  for (Fault& fault : scenario.faults)
    if (fault.kind == FaultKind::kWallClock && fault.victim == "client:any" && !fault.duration)
      fault.duration = 8s;
  for (const FaultKind kind : {FaultKind::kKill, FaultKind::kPause, FaultKind::kPartition})
    for (const char* victim : {"mount:any", "mount:any", "gateway:any"})
      if (random.chance(1, 2))
        scenario.faults.push_back(
            {.at = generate_duration(random, 4s, scenario.faults_until - 3s),
             .kind = kind,
             .victim = victim,
             .duration = generate_duration(random, 300ms, kind == FaultKind::kKill ? 2s : 8s)});
}

std::vector<Mutant> mixed_mutants() {
  const std::vector<Oracle> rules = {Oracle::kFileRules};
  return {
      {"M3000", rules, "mixed_runs"},
      {"M3001", rules, "mixed.mount_copy_range"},
      {"M3002", rules, "mixed_judged.retention"},
      {"M3003", rules, "mixed.mount_link"},
      {"M3004", rules, "mixed.mount_link"},
      {"M3005", rules, "mixed.s3_put"},
      {"M3006", rules, "mixed_judged.stat"},
      {"M3007", rules, "mixed_judged.etag"},
      {"M3401", rules, "mixed.mount_write"},
      {"M3402", rules, "mixed_judged.etag"},
  };
}

// The minimum coverage of the mixed workload: about a third of the counts that seeds 1..100 reach.
std::vector<Floor> mixed_floors() {
  return {
      {"mixed_runs", 51},
      {"mixed_held_writes", 51, 6},
      {"mixed.mount_append", 49, 5},
      {"mixed.mount_copy_range", 49, 4},
      {"mixed.mount_link", 47},
      {"mixed.native_append", 47},
      {"mixed.native_restore", 49},
      {"mixed.rest_rename", 51, 2},
      {"mixed.s3_multipart", 51, 2},
      {"mixed.s3_restore_version", 51},
      {"mixed_judged.encryption", 49, 8},
      {"mixed_judged.etag", 51, 30},
      {"mixed_judged.fixed_version", 49, 1'000},
      {"mixed_judged.link", 45},
      {"mixed_judged.one_version", 47, 2},
      {"mixed_judged.owner", 51, 70},
      {"mixed_judged.policy_of_copy", 49},
      {"mixed_judged.quota", 49, 10},
      {"mixed_judged.quota_refusal", 49, 5},
      {"mixed_judged.races", 51, 20},
      {"mixed_judged.reads", 51, 100},
      {"mixed_judged.retention", 51, 10},
      {"mixed_judged.stat", 51, 20},
      {"mixed_judged.time", 51, 70},
      {"mixed_judged.trash", 51, 5},
      {"mixed_judged.version_kept", 51, 10},
  };
}

}  // namespace

WorkloadKind mixed_workload() {
  return {.name = "the mixed clients",
          .is_in = [](const Scenario& scenario) { return scenario.mixed.clients > 0; },
          .make = make_workload<MixedLoad>,
          .on_real_servers = true,
          .verifies = "the mixed clients ended, and their files were read",
          .verified_within = 600s,
          .redraw = redraw_as_mixed,
          .floors = mixed_floors(),
          .ceilings = {{"mixed_undecided", 10}},
          .mutants = {mixed_mutants()}};
}

}  // namespace dogfs::sim
