#pragma once
// Lookout: looks at the servers ten times a simulated second, so that trouble which no client meets
// at once bears the time at which it happened: a block with too few sound shards, a server that
// ended without a reason, a log that goes on behind a failed sync. It causes no event and draws no
// random number. Owned by the run; the cluster, the census and the violations outlive it.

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

class Lookout {
 public:
  Lookout(Cluster& cluster, CensusTaker& census, Violations& violations);

  // The last look, when the run has ended.
  void finish();
  // When too few shards of the file were left, or when a read first found the file as it is now,
  // whichever was earlier.
  std::optional<Instant> lost_at(const History& history, const std::string& path) const;
  const LossWatch& losses() const { return losses_; }

 private:
  void keep_looking();
  void look_at_blocks();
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
  std::set<std::pair<std::string, std::string>> syncs_seen_;  // server and file
};

}  // namespace dogfs::sim
