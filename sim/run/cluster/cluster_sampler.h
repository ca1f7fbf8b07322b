#pragma once
// ClusterSampler: samples the servers ten times per simulated second, to timestamp problems that no
// client notices at once: a block with too few intact shards, a server that exited without cause, a
// log that is written after a failed sync. It causes no event and uses no random number. Owned by
// the run; the constructor's arguments outlive it.

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "core/base/time.h"
#include "sim/check/history.h"
#include "sim/check/storage/loss_watch.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

class CensusTaker;
class Cluster;

class ClusterSampler {
 public:
  ClusterSampler(Cluster& cluster, CensusTaker& census, Violations& violations);

  // Takes the final sample. Call when the run has ended.
  void finish();
  // Estimates when a file was lost: when too few of its shards were left, or when a read first saw
  // its final state, whichever was earlier.
  std::optional<Instant> lost_at(const History& history, const std::string& path) const;
  const LossWatch& losses() const { return losses_; }

 private:
  void sampling_loop();
  void scan_blocks();
  void check_ends();
  void check_failed_syncs();
  uint64_t count_damage() const;

  Cluster& cluster_;
  CensusTaker& census_;
  Violations& violations_;
  LossWatch losses_;
  Instant blocks_seen_at_;
  uint64_t damage_seen_ = 0;
  size_t ends_seen_ = 0;
  std::set<std::pair<std::string, std::string>> syncs_seen_;  // failed syncs, by server and file
};

}  // namespace dogfs::sim
