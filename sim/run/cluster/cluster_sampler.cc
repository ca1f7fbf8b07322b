#include "sim/run/cluster/cluster_sampler.h"

#include <algorithm>

#include "sim/check/loss_date.h"
#include "sim/run/cluster/census_taker.h"
#include "sim/run/cluster/cluster.h"
#include "sim/world/disk_image.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace dogfs::sim {
namespace {

constexpr Duration kLookoutEvery = 100ms;
// Scanning all blocks is slow. Between these periodic scans, only new disk damage triggers one.
constexpr Duration kLookAtBlocksEvery = 5s;

}  // namespace

ClusterSampler::ClusterSampler(Cluster& cluster, CensusTaker& census, Violations& violations)
    : cluster_(cluster), census_(census), violations_(violations) {
  sampling_loop();
}

void ClusterSampler::sampling_loop() {
  const uint64_t damage = count_damage();
  if (std::exchange(damage_seen_, damage) != damage ||
      cluster_.now() >= blocks_seen_at_ + kLookAtBlocksEvery)
    scan_blocks();
  check_ends();
  check_failed_syncs();
  cluster_.world().look_at(cluster_.now() + kLookoutEvery, [this] { sampling_loop(); });
}

void ClusterSampler::finish() {
  scan_blocks();
  check_ends();
  check_failed_syncs();
}

std::optional<Instant> ClusterSampler::lost_at(const History& history,
                                               const std::string& path) const {
  const auto read = first_read_like_last(history, path);
  const auto lost = losses_.lost_at(census_.state(), path);
  return lost ? std::min(*lost, read.value_or(kNever)) : read;
}

void ClusterSampler::scan_blocks() {
  blocks_seen_at_ = cluster_.now();
  losses_.look(census_.holdings(), blocks_seen_at_);
}

uint64_t ClusterSampler::count_damage() const {
  uint64_t damage = 0;
  for (Host* host : cluster_.chunk())
    for (const DiskFault fault : {DiskFault::kLostDisk, DiskFault::kDeadDisk, DiskFault::kBitRot,
                                  DiskFault::kLatentError, DiskFault::kMisdirectedWrite})
      damage += host->disk_image().counts()[fault].injected;
  return damage;
}

void ClusterSampler::check_ends() {
  for (const auto& names = cluster_.unexplained_ends(); ends_seen_ < names.size(); ++ends_seen_)
    violations_.add(Oracle::kCrash, "{} ended, and its disk gave it no reason", names[ends_seen_]);
}

// A log that is written after a failed sync has a hole, even if no restart reveals it.
void ClusterSampler::check_failed_syncs() {
  for (Host* host : cluster_.metadata())
    for (const std::string& path : host->disk_image().synced_after_failure())
      if (path.contains("/wal-") && syncs_seen_.emplace(host->name(), path).second)
        violations_.add(Oracle::kPersistence, "{} goes on with {} after a sync of it failed",
                        host->name(), path);
}

}  // namespace dogfs::sim
