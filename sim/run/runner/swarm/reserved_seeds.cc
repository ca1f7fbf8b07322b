#include "sim/run/runner/swarm/reserved_seeds.h"

#include <algorithm>
#include <string_view>

namespace dogfs::sim {
namespace {

bool strikes_metadata_with(const Scenario& run, FaultKind kind) {
  return std::ranges::any_of(run.faults, [&](const Fault& fault) {
    return fault.kind == kind && fault.victim.starts_with("meta");
  });
}

bool aims_at_step(const Scenario& run, FaultStep step) {
  return std::ranges::any_of(run.faults,
                             [&](const Fault& fault) { return fault.after.contains(step); });
}

bool upgrades_objects(const Scenario& run) {
  return run.objects.clients > 0 && run.cluster.version;
}

bool upgrades_under_mounts(const Scenario& run) {
  return run.mounts.clients > 0 && run.cluster.older_build;
}

bool upgrades_groups(const Scenario& run) { return run.cluster.groups.upgrade_at.has_value(); }

bool loses_a_relay(const Scenario& run) {
  return std::ranges::count(run.faults, "metadata:relay", &Fault::victim) > 0;
}

bool mounts_as_users(const Scenario& run) { return run.mounts.clients > 0 && run.cluster.users; }

bool reads_an_old_format(const Scenario& run) {
  return run.reading.clients > 0 && run.objects.clients == 0 && run.cluster.version;
}

bool limits_a_large_bucket(const Scenario& run) {
  return run.cluster.groups.names > 0 && run.cluster.groups.quota;
}

// Only a long run leaves another mount the time to take a silent holder's lock.
bool silences_lock_holders_on_hard_mounts(const Scenario& run) {
  return run.mounts.hard && std::ranges::count(run.faults, "mount:writing", &Fault::victim) >= 4;
}

bool moves_cold_files(const Scenario& run) { return run.cluster.cold_after > 0s; }

bool damages_a_log(const Scenario& run) { return strikes_metadata_with(run, FaultKind::kBitRot); }

bool corrupts_digests(const Scenario& run) {
  const Workload& load = run.workload.front();
  return run.cluster.buggify && run.cluster.known_content && load.depth == 0 &&
         load.size_max > run.cluster.inline_bytes;
}

bool mounts_a_metadata_disk_late(const Scenario& run) {
  return strikes_metadata_with(run, FaultKind::kMissingMount);
}

bool disrupts_splits_and_moves(const Scenario& run) {
  return aims_at_step(run, FaultStep::kSplit) && aims_at_step(run, FaultStep::kJoint) &&
         aims_at_step(run, FaultStep::kFinal);
}

bool copies_in_steps(const Scenario& run) {
  const Workload& load = run.workload.front();
  return run.cluster.copy_step_blocks == 1 && load.mix.copy > 0 && load.mix.concatenate > 0 &&
         load.depth == 0 && load.size_max > run.cluster.inline_bytes;
}

bool has_secure_groups(const Scenario& run) {
  return run.cluster.security != Security::kOff && run.cluster.groups.count > 1;
}

bool pins_files_for_long(const Scenario& run) {
  return run.reading.encrypted && run.until > run.faults_until + 10s;
}

bool contends_for_versions(const Scenario& run) {
  const Workload& load = run.workload.front();
  return load.mix.replace > 0 && load.depth == 0 && load.clients * load.at_once >= load.paths;
}

bool disrupts_elections_and_moves(const Scenario& run) {
  return aims_at_step(run, FaultStep::kGroupElection) && aims_at_step(run, FaultStep::kFinal);
}

bool strikes_with(const Scenario& run, FaultKind kind, std::string_view victim) {
  return std::ranges::any_of(
      run.faults, [&](const Fault& fault) { return fault.kind == kind && fault.victim == victim; });
}

bool misdirects_appends(const Scenario& run) {
  return run.appending.clients > 0 &&
         strikes_with(run, FaultKind::kMisdirectedWrite, "chunk:damaged");
}

bool drains_a_failing_disk(const Scenario& run) {
  return run.drain_every < 600ms && strikes_with(run, FaultKind::kDiskErrors, "chunk:draining");
}

// A short run keeps few faults, so each kind has a seed of its own.
template <FaultKind kKind>
bool impairs_a_mounts_link(const Scenario& run) {
  return strikes_with(run, kKind, "mount:any");
}

bool disrupts_a_move(const Scenario& run) { return aims_at_step(run, FaultStep::kJoint); }

// Each seed remainder selects a kind of run in which its situation is possible.
constexpr ReservedSeed kReservedSeeds[] = {
    {41, drains_a_failing_disk},
    {42, upgrades_objects},
    {43, upgrades_under_mounts},
    {44, upgrades_groups},
    {45, misdirects_appends},
    {46, loses_a_relay},
    {47, mounts_as_users},
    {48, reads_an_old_format},
    {50, limits_a_large_bucket},
    {51, silences_lock_holders_on_hard_mounts},
    {54, loses_a_relay},
    {55, disrupts_elections_and_moves},
    {56, moves_cold_files},
    {57, impairs_a_mounts_link<FaultKind::kPacketLoss>},
    {58, damages_a_log},
    {59, impairs_a_mounts_link<FaultKind::kClog>},
    {61, corrupts_digests},
    {63, disrupts_a_move},
    {64, mounts_a_metadata_disk_late},
    {66, disrupts_splits_and_moves},
    {67, impairs_a_mounts_link<FaultKind::kBandwidth>},
    {68, copies_in_steps},
    {70, has_secure_groups},
    {69, misdirects_appends},
    {71, pins_files_for_long},
    {76, contends_for_versions},
};

}  // namespace

std::span<const ReservedSeed> reserved_seeds() { return kReservedSeeds; }

}  // namespace dogfs::sim
