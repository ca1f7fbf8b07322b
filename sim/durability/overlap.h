#pragma once
// Overlap: how likely a block has shards on some given disks, in a cluster of equal servers in
// equal zones. It samples placements with the product's strategy and keeps how each fills the
// zones. All else follows by symmetry, so even a probability of 1e-15 is exact for those
// placements. Pure.

#include <cstdint>
#include <map>
#include <vector>

#include "core/placement/cluster_map.h"
#include "core/placement/policy.h"

namespace dogfs::sim {

struct Hardware {
  uint32_t servers = 0;
  uint32_t disks = 1;  // disks per server
  uint32_t zones = 0;  // must divide `servers`; 0: each server is a zone of its own

  uint32_t all_disks() const { return servers * disks; }
  // Disks, servers and zones are numbered from 0.
  uint32_t server_of(uint32_t disk) const { return disk / disks; }
  uint32_t zone_of(uint32_t server) const { return zones == 0 ? server : server % zones; }
  // Builds the cluster map of this hardware. Server n gets the node id n + 1.
  placement::ClusterMap map() const;
};

class Overlap {
 public:
  // The hardware must have at least as many servers as a block has shards.
  Overlap(const Hardware& hardware, const placement::Policy& policy);

  // The probability that a block with shards on all of `disks` also has a shard on `another`.
  double chance(const std::vector<uint32_t>& disks, uint32_t another);

  using Counts = std::vector<uint32_t>;  // shards per occupied zone, in descending order
  // Maps each distribution of shards over zones to the fraction of blocks that have it.
  const std::map<Counts, double>& shapes() const { return shapes_; }

 private:
  double chance_of_all(const std::vector<uint32_t>& disks);
  double chance_of(const Counts& wanted) const;

  const Hardware hardware_;
  std::map<Counts, double> shapes_;
  std::map<Counts, double> known_;
};

}  // namespace dogfs::sim
