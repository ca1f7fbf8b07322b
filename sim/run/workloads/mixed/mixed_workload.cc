// The mixed workload's randomised runs and floors.

#include <vector>

#include "sim/run/faults/random_faults.h"
#include "sim/run/workloads/mixed/mixed_load.h"

namespace dogfs::sim {
namespace {

void generate_mixed(Random random, Scenario& scenario) {
  scenario.cluster.claim_silence = 6s;
  scenario.mixed = {.clients = 2,
                    .think = generate_duration(random, 200ms, 400ms),
                    .until = scenario.workload.front().until};
  for (const FaultKind kind : {FaultKind::kKill, FaultKind::kPause, FaultKind::kPartition})
    for (const char* victim : {"mount:any", "mount:any", "gateway:any"})
      if (random.chance(1, 2))
        scenario.faults.push_back(
            {.at = generate_duration(random, 4s, scenario.faults_until - 3s),
             .kind = kind,
             .victim = victim,
             .duration = generate_duration(random, 300ms, kind == FaultKind::kKill ? 2s : 8s)});
}

std::vector<Floor> mixed_floors() {
  return {
      {"mixed_runs", 37},
      {"mixed_held_writes", 34, 2},
      {"mixed.mount_append", 37},
      {"mixed.mount_copy_range", 37},
      {"mixed.mount_link", 27},
      {"mixed.native_append", 27},
      {"mixed.native_restore", 25},
      {"mixed.rest_rename", 34},
      {"mixed.s3_multipart", 31},
      {"mixed.s3_restore_version", 37},
      {"mixed_judged.encryption", 37, 4},
      {"mixed_judged.etag", 37, 10},
      {"mixed_judged.fixed_version", 37, 100},
      {"mixed_judged.link", 27},
      {"mixed_judged.one_version", 34},
      {"mixed_judged.owner", 37, 30},
      {"mixed_judged.policy_of_copy", 25},
      {"mixed_judged.quota", 37, 4},
      {"mixed_judged.quota_refusal", 37, 2},
      {"mixed_judged.races", 37, 9},
      {"mixed_judged.reads", 37, 40},
      {"mixed_judged.retention", 37, 4},
      {"mixed_judged.stat", 37, 9},
      {"mixed_judged.time", 37, 30},
      {"mixed_judged.trash", 37, 2},
      {"mixed_judged.version_kept", 37, 4},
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
          .draw = generate_mixed,
          .weight = 5,
          .floors = mixed_floors(),
          .ceilings = {{"mixed_undecided", 10}}};
}

}  // namespace dogfs::sim
