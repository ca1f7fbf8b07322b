#pragma once
// ServerBuilds: which servers of a run have the older build, and whether the cluster version may be
// too new for that build. The older build is this code with a lower maximum cluster version: it
// announces that version, and stops at an entry or a snapshot of a newer version. Pure; owned by
// the cluster.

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

class ServerBuilds {
 public:
  // `shape` must outlive this object.
  explicit ServerBuilds(const ClusterShape& shape) : shape_(shape) {}

  bool is_older(const std::string& server) const {
    return begins_with_older_build(shape_, server) != switched_.contains(server);
  }
  bool was_always_older(const std::string& server) const {
    return is_older(server) && !touched_.contains(server);
  }
  // The highest cluster version that the server's build knows. Nothing for the current build.
  std::optional<uint32_t> newest_version(const std::string& server) const {
    return is_older(server) ? shape_.older_build : std::nullopt;
  }
  // Selects the build for the server's next start. Returns false if it already has that build.
  bool install(const std::string& server, bool older) {
    if (older == is_older(server)) return false;
    if (switched_.erase(server) == 0) switched_.insert(server);
    touched_.insert(server);
    return true;
  }

  void upgrade_asked() { ++upgrades_not_refused_; }
  void upgrade_refused() { --upgrades_not_refused_; }
  // Whether the cluster version may be too new for the server's build, which justifies an exit.
  bool has_outdated_build(const std::string& server) const {
    return upgrades_not_refused_ > 0 && is_older(server);
  }

 private:
  const ClusterShape& shape_;
  std::set<std::string> switched_;  // servers whose build differs from their initial build
  std::set<std::string> touched_;   // servers whose build was ever changed
  uint64_t upgrades_not_refused_ = 0;
};

}  // namespace dogfs::sim
