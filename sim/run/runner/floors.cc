#include "sim/run/runner/floors.h"

#include <algorithm>
#include <optional>

#include <fmt/format.h>

#include "sim/run/workloads/workloads.h"

namespace dogfs::sim {

namespace {

// Among hundreds of stretches chance alone lets one miss a rare situation. So each floor is excused
// once for so many stretches.
constexpr uint64_t kStretchesPerExcuse = 25;

// ".effect" counts the faults that changed something that somebody saw.
constexpr Floor kFloors[] = {
    {"elections", 431, 6},
    {"requests_relayed", 271, 100},
    {"reads_from_memory", 360, 500},
    {"stored_sends", 401, 200},
    {"stored_sends_evicted", 345, 4},
    {"stored_sends_spoiled", 143},
    {"faults_of_relays", 19},
    {"service_judged_s", 153},
    {"service_runs_with_groups", 45},
    {"service_runs_with_tls", 28},
    {"service_runs_with_objects", 21},
    {"restarts_judged", 362, 10},
    {"drill_disks_replaced", 102},
    {"drill_servers_stopped", 59},
    {"drill_protections", 12},
    {"drill_wrong_clocks", 25},
    {"drill_disks_filled", 16},
    {"drill_open_blocks_lost", 16},
    {"drill_memories_filled", 18},
    {"drill_logs_healed", 9},
    {"drill_logs_merged", 6},
    {"drill_migrations_cut", 21},
    {"drill_rollbacks", 32},
    {"drill_recoveries", 30},
    {"drill_backlogs", 8},
    {"drill_orphans_moved", 51, 2},
    {"drill_orphans_without_row", 51},
    {"drill_orphans_in_groups", 25},
    {"drill_orders_outdated", 21},
    {"held_up.leaders", 83},
    {"held_up.orders", 98},
    {"held_up.sweepers", 57},
    {"drill_groups_alone", 11},
    {"drill_members_replaced", 34},
    {"votes_judged", 408, 10},
    {"matches_judged", 456, 4'000},
    {"leases_judged", 164},
    {"verdicts_judged", 258, 4},
    {"placements_judged", 493, 100},
    {"placements_with_choice", 30, 10},
    {"census_split_cells", 171, 6},
    {"small_disk", 45},
    {"disk_errors_in_disk_drain", 51},
    {"invariants_checked", 711, 8},
    {"sessions_expired", 146, 6},
    {"leases_expired", 215, 4},
    {"lasting", 173},
    {"log_damaged", 21},
    {"membership_changes", 192, 9},
    {"faults_after_election", 397, 2},
    {"faults_after_reconfiguration", 83},
    {"faults_after_lock", 34},
    {"faults_after_proposal", 92},
    {"faults_after_decision", 35},
    {"faults_after_unlock", 49},
    {"faults_after_split", 32},
    {"faults_after_confirmation", 23},
    {"faults_after_joint", 25},
    {"faults_after_final", 18},
    {"faults_after_group_election", 21},
    {"faults_after_takeover", 88},
    {"faults_after_first_commit", 43},
    {"transactions_decided", 273, 100},
    {"referrals", 246, 20},
    {"copy_steps", 25},
    {"census_shards", 308, 400},
    {"inline_puts", 347, 20},
    {"packed_puts", 210, 9},
    {"pack_moves", 181, 20},
    {"packs_compacted", 200, 10},
    {"blocks_deduplicated", 192},
    {"block_digests", 231, 10},
    {"blocks_disowned", 35},
    {"space_used", 512, 100},
    {"recoveries", 429, 6},
    {"log_entries", 586, 2'000},
    {"census_logs", 348, 20},
    {"shards_lost", 279, 4},
    {"logs_lost", 71},
    {"blocks_repaired", 320, 20},
    {"snapshots_restored", 242, 4},
    {"snapshots_received", 153},
    {"kill", 364, 6},
    {"kill_in_disk_operation", 273},
    {"power_loss", 314, 9},
    {"power_loss_in_disk_operation", 333},
    {"pause", 387, 2},
    {"partition", 451, 3},
    {"partition_one_way", 356},
    {"repeating_faults", 71},
    {"victims_in_sets", 111},
    {"partition.effect", 348, 400},
    {"clog", 406, 2},
    {"clog.effect", 233, 1'000},
    {"packet_loss", 126},
    {"packet_loss.effect", 107},
    {"bandwidth", 162},
    {"bandwidth.effect", 133, 7},
    {"bandwidth_of_client", 40},
    {"far_voters", 9},
    {"mtu.effect", 25},
    {"slow_names.effect", 15},
    {"new_address", 35},
    {"new_address_of_all", 9},
    {"runs_on_named_networks", 90},
    {"runs_with_product_settings", 25},
    {"wire_transfers", 40},
    {"wire_near_reads", 25},
    {"corruption", 94},
    {"corruption.effect", 81, 3},
    {"failed_sync.effect", 126},
    {"misdirected_write.effect", 51},
    {"wall_clock_back", 194},
    {"upgrade.effect", 67, 4},
    {"roll_back.effect", 67},
    {"admin_upgrade.done", 55},
    {"admin_upgrade.refused", 65},
    {"reset", 208, 8},
    {"reset.effect", 449, 200},
    {"connection_timeout", 241, 10},
    {"disk_errors", 296},
    {"disk_full", 223},
    {"disk_slow", 387},
    {"disk.slow.effect", 318, 100},
    {"disk_stall", 453},
    {"disk.stall.effect", 252, 5},
    {"disk.read_error.effect", 217, 2},
    {"disk.write_error.effect", 241},
    {"disk.sync_error.effect", 298},
    {"disk.metadata_error.effect", 235},
    {"disk.no_space.effect", 140},
    {"disk.lost_write.effect", 329, 7},
    {"disk.torn_write.effect", 397, 2},
    {"disk.lost_entry.effect", 250, 2},
    {"disk.dropped_pages.effect", 208},
    {"disk.latent_error.effect", 188, 5},
    {"disk.bit_rot.effect", 260, 10},
    {"disk.misdirected_write.effect", 137},
    {"disk.lost_disk.effect", 148},
    {"lost_disk", 105},
    {"dead_disk", 107},
    {"missing_mount", 171},
    {"missing_mount.effect", 109},
    {"missing_mount_of_metadata", 28},
    {"disk.dead_disk.effect", 100, 20},
    {"wall_clock", 343},
};

template <class Bound>
std::vector<Bound> with_workloads(std::span<const Bound> common,
                                  std::vector<Bound> WorkloadKind::* own) {
  std::vector<Bound> all(common.begin(), common.end());
  for (const WorkloadKind& kind : workload_kinds())
    all.insert(all.end(), (kind.*own).begin(), (kind.*own).end());
  return all;
}

uint64_t figure_or_zero(const Tally& tally, std::string_view figure) {
  const auto found = tally.find(figure);
  return found == tally.end() ? 0 : found->second;
}

struct CoveredSeeds {
  uint64_t first = 0;
  uint64_t last = 0;
  uint64_t count = 0;
  std::vector<uint64_t> reached = std::vector<uint64_t>(floors().size());

  void add(uint64_t seed, const std::vector<bool>& met) {
    if (count++ == 0) first = seed;
    last = seed;
    for (size_t i = 0; i < met.size(); ++i) reached[i] += met[i] ? 1 : 0;
  }
  std::optional<MissedFloor> judge(size_t index) const {
    const uint64_t demanded = seeds_demanded(floors()[index], count);
    if (reached[index] >= demanded) return std::nullopt;
    return MissedFloor{floors()[index], first, last, reached[index], demanded};
  }
};

}  // namespace

std::span<const Floor> floors() {
  static const auto kAll = with_workloads<Floor>(kFloors, &WorkloadKind::floors);
  return kAll;
}

std::span<const FigureCeiling> ceilings() {
  static const auto kAll = with_workloads<FigureCeiling>({}, &WorkloadKind::ceilings);
  return kAll;
}

// The square root of a count of seeds has a standard deviation of about 1/2 at most. So the demand
// is (sqrt(expected) - 2)^2, which is expected + 4 - sqrt(16 expected).
uint64_t seeds_demanded(const Floor& floor, uint64_t seeds) {
  if (seeds < kFloorSeedsMin) return 0;
  const uint64_t expected = std::max<uint64_t>(4, floor.per_thousand_seeds * seeds / 1000);
  uint64_t root = 0;
  while (root * root < 16 * expected) ++root;
  return std::max(expected + 4 - root, std::min<uint64_t>(1, seeds / kStretchSeeds));
}

std::string describe(const MissedFloor& missed) {
  return fmt::format("below its floor: {} reached {} in {} of the seeds {}..{}, {} demanded",
                     missed.floor.figure, missed.floor.count_min, missed.reached, missed.first_seed,
                     missed.last_seed, missed.demanded);
}

void Coverage::add(uint64_t seed, const Tally& tally) {
  std::vector<bool>& met = met_[seed];
  met.clear();
  for (const Floor& floor : floors())
    met.push_back(figure_or_zero(tally, floor.figure) >= floor.count_min);
}

std::vector<MissedFloor> Coverage::missed_floors() const {
  CoveredSeeds all, current;
  std::vector<CoveredSeeds> stretches;
  for (const auto& [seed, met] : met_) {
    if (current.count == kStretchSeeds || seed != current.last + 1) current = {};
    all.add(seed, met);
    current.add(seed, met);
    if (current.count == kStretchSeeds) stretches.push_back(current);
  }
  std::vector<MissedFloor> missed;
  for (size_t i = 0; i < floors().size(); ++i) {
    std::vector<MissedFloor> in_stretches;
    for (const CoveredSeeds& stretch : stretches)
      if (const auto miss = stretch.judge(i)) in_stretches.push_back(*miss);
    if (const auto miss = all.judge(i))
      missed.push_back(*miss);
    else if (in_stretches.size() > stretches.size() / kStretchesPerExcuse)
      missed.push_back(in_stretches.front());
  }
  return missed;
}

std::vector<BrokenCeiling> above_ceilings(const Tally& tally, uint64_t seeds) {
  std::vector<BrokenCeiling> broken;
  if (seeds < kFloorSeedsMin) return broken;
  for (const FigureCeiling& ceiling : ceilings()) {
    const uint64_t reached = figure_or_zero(tally, ceiling.figure);
    const uint64_t allowed = ceiling.per_thousand_seeds * seeds / 1000;
    if (reached > allowed) broken.push_back({ceiling.figure, reached, allowed});
  }
  return broken;
}

}  // namespace dogfs::sim
