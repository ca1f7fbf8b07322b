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
    {"elections", 2'000},
    {"requests_relayed", 30'000},
    {"reads_from_memory", 100'000},
    {"faults_of_relays", 10},
    {"service_judged_s", 400},
    {"service_runs_with_groups", 10},
    {"service_runs_with_tls", 10},
    {"service_runs_with_objects", 10},
    {"restarts_judged", 2'000},
    {"drill_disks_replaced", 150},
    {"drill_servers_stopped", 30},
    {"drill_wrong_clocks", 60},
    {"drill_memories_filled", 10},
    {"drill_migrations_cut", 10},
    {"drill_rollbacks", 20},
    {"drill_recoveries", 20},
    {"drill_backlogs", 10},
    {"drill_orphans_moved", 20},
    {"drill_orphans_without_row", 20},
    {"drill_orphans_in_groups", 20},
    {"drill_orders_outdated", 10},
    {"held_up.leaders", 15},
    {"held_up.orders", 40},
    {"held_up.sweepers", 50},
    {"drill_groups_alone", 10},
    {"drill_members_replaced", 20},
    {"votes_judged", 2'000},
    {"matches_judged", 900'000},
    {"leases_judged", 600},
    {"verdicts_judged", 1'000},
    {"placements_judged", 50'000},
    {"placements_with_choice", 2'000},
    {"census_split_cells", 4'000},
    {"small_disk", 120},
    {"disk_errors_in_disk_drain", 10},
    {"invariants_checked", 5'000},
    {"sessions_expired", 130},
    {"leases_expired", 10},
    {"lasting", 180},
    {"log_damaged", 40},
    {"membership_changes", 2'500},
    {"faults_after_election", 300},
    {"faults_after_reconfiguration", 80},
    {"faults_after_lock", 30},
    {"faults_after_proposal", 60},
    {"faults_after_decision", 30},
    {"faults_after_unlock", 30},
    {"faults_after_split", 20},
    {"faults_after_confirmation", 20},
    {"faults_after_joint", 10},
    {"faults_after_final", 10},
    {"faults_after_group_election", 20},
    {"faults_after_takeover", 30},
    {"faults_after_first_commit", 20},
    {"transactions_decided", 20'000},
    {"referrals", 5'000},
    {"copy_steps", 30},
    {"census_shards", 150'000},
    {"inline_puts", 10'000},
    {"packed_puts", 7'000},
    {"pack_moves", 180},
    {"packs_compacted", 120},
    {"blocks_deduplicated", 1'500},
    {"block_digests", 6'000},
    {"blocks_disowned", 40},
    {"space_used", 20'000},
    {"recoveries", 2'000},
    {"log_entries", 300'000},
    {"census_logs", 3'000},
    {"shards_lost", 350},
    {"logs_lost", 50},
    {"blocks_repaired", 500},
    {"snapshots_restored", 800},
    {"snapshots_received", 50},
    {"kill", 1'000},
    {"kill_in_disk_operation", 200},
    {"power_loss", 3'000},
    {"power_loss_in_disk_operation", 500},
    {"pause", 500},
    {"partition", 900},
    {"partition_one_way", 300},
    {"repeating_faults", 150},
    {"victims_in_sets", 150},
    {"partition.effect", 40'000},
    {"clog", 500},
    {"clog.effect", 50'000},
    {"packet_loss", 100},
    {"packet_loss.effect", 1'500},
    {"bandwidth", 100},
    {"bandwidth.effect", 5'000},
    {"corruption", 100},
    {"corruption.effect", 300},
    {"failed_sync.effect", 80},
    {"misdirected_write.effect", 40},
    {"wall_clock_back", 100},
    {"upgrade.effect", 200},
    {"roll_back.effect", 20},
    {"admin_upgrade.done", 30},
    {"admin_upgrade.refused", 15},
    {"reset", 2'000},
    {"reset.effect", 30'000},
    {"connection_timeout", 1'000},
    {"disk_errors", 300},
    {"disk_full", 100},
    {"disk_slow", 300},
    {"disk.slow.effect", 40'000},
    {"disk_stall", 300},
    {"disk.stall.effect", 800},
    {"disk.read_error.effect", 40},
    {"disk.write_error.effect", 400},
    {"disk.sync_error.effect", 100},
    {"disk.metadata_error.effect", 300},
    {"disk.no_space.effect", 350},
    {"disk.lost_write.effect", 900},
    {"disk.torn_write.effect", 90},
    {"disk.lost_entry.effect", 100},
    {"disk.dropped_pages.effect", 30},
    {"disk.latent_error.effect", 900},
    {"disk.bit_rot.effect", 600},
    {"disk.misdirected_write.effect", 15},
    {"disk.lost_disk.effect", 100},
    {"lost_disk", 70},
    {"dead_disk", 60},
    {"missing_mount", 150},
    {"missing_mount.effect", 150},
    {"missing_mount_of_metadata", 40},
    {"disk.dead_disk.effect", 300},
    {"wall_clock", 300},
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
