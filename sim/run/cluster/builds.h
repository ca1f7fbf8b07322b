#pragma once
// Builds: which servers of a run have the older build, and whether the cluster may have left that
// build behind. The older build is this code with a lower limit: it announces that version, and
// stops at an entry or a snapshot of a newer one. Pure; owned by the cluster.

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

inline bool begins_with_older_build(const ClusterShape& shape, const std::string& server) {
  return shape.older_build &&
         (shape.older_servers.empty() || std::ranges::count(shape.older_servers, server) > 0);
}

class Builds {
 public:
  // The shape outlives this.
  explicit Builds(const ClusterShape& shape) : shape_(shape) {}

  bool is_older(const std::string& server) const {
    return begins_with_older_build(shape_, server) != switched_.contains(server);
  }
  bool was_always_older(const std::string& server) const {
    return is_older(server) && !touched_.contains(server);
  }
  // For the options of a server that starts.
  std::optional<uint32_t> newest_version(const std::string& server) const {
    return is_older(server) ? shape_.older_build : std::nullopt;
  }
  // From its next start on. False: the server has that build already.
  bool install(const std::string& server, bool older) {
    if (older == is_older(server)) return false;
    if (switched_.erase(server) == 0) switched_.insert(server);
    touched_.insert(server);
    return true;
  }

  void upgrade_asked() { ++upgrades_not_refused_; }
  void upgrade_refused() { --upgrades_not_refused_; }
  // Its build is older than the cluster's version may be, so it has a reason to end.
  bool is_left_behind(const std::string& server) const {
    return upgrades_not_refused_ > 0 && is_older(server);
  }

 private:
  const ClusterShape& shape_;
  std::set<std::string> switched_;  // have another build than at the start
  std::set<std::string> touched_;   // had another build at some time
  uint64_t upgrades_not_refused_ = 0;
};

}  // namespace dogfs::sim
