#include "sim/durability/overlap.h"

#include <algorithm>
#include <span>

#include "core/base/check.h"
#include "core/placement/placement.h"

namespace dogfs::sim {
namespace {

constexpr uint64_t kPlacementSamples = 200;

std::vector<uint32_t> sorted_counts(const std::map<uint32_t, uint32_t>& by_zone) {
  std::vector<uint32_t> counts;
  counts.reserve(by_zone.size());
  for (const auto& [zone, count] : by_zone) counts.push_back(count);
  std::ranges::sort(counts, std::greater());
  return counts;
}

// The falling factorial n (n - 1) ... (n - k + 1).
double falling_factorial(double n, size_t k) {
  double product = 1;
  for (size_t i = 0; i < k; ++i) product *= std::max(0.0, n - static_cast<double>(i));
  return product;
}

// Counts the ways to match a block's shards to `wanted`, with a different zone of the block for
// each wanted zone. `zones` maps a shard count to the number of the block's zones with that count.
double matchings(std::span<const uint32_t> wanted, std::map<uint32_t, uint32_t>& zones) {
  if (wanted.empty()) return 1;
  double ways = 0;
  for (auto& [shards, count] : zones) {
    if (count == 0 || shards < wanted.front()) continue;
    const double choices = count-- * falling_factorial(shards, wanted.front());
    ways += choices * matchings(wanted.subspan(1), zones);
    ++count;
  }
  return ways;
}

}  // namespace

placement::ClusterMap Hardware::map() const {
  constexpr uint64_t kAmpleBytes = uint64_t{1} << 44;
  placement::ClusterMap map;
  for (uint32_t server = 0; server < servers; ++server) {
    const NodeId id(server + 1);
    CHECK(map.put({.id = id,
                   .kind = placement::NodeKind::kChunk,
                   .name = fmt::format("chunk-{}", id),
                   .store = StoreId(id.value),
                   .address = fmt::format("chunk-{}:7", id),
                   .zone = fmt::format("zone-{}", zone_of(server))}) &&
              map.set_space(id, kAmpleBytes, 0),
          "server {}", id);
  }
  return map;
}

Overlap::Overlap(const Hardware& hardware, const placement::Policy& policy) : hardware_(hardware) {
  const placement::ClusterMap map = hardware.map();
  for (uint64_t block = 1; block <= kPlacementSamples; ++block) {
    const auto nodes = placement::place_block(placement::WeightedSpread(), map, policy, block);
    CHECK(nodes, "{}", nodes.error());
    std::map<uint32_t, uint32_t> by_zone;
    for (const NodeId node : *nodes)
      ++by_zone[hardware.zone_of(static_cast<uint32_t>(node.value - 1))];
    shapes_[sorted_counts(by_zone)] += 1.0 / kPlacementSamples;
  }
}

double Overlap::chance(const std::vector<uint32_t>& disks, uint32_t another) {
  const auto same_server = [&](uint32_t disk) {
    return hardware_.server_of(disk) == hardware_.server_of(another);
  };
  if (std::ranges::any_of(disks, same_server)) return 0;
  std::vector<uint32_t> more = disks;
  more.push_back(another);
  const double given = chance_of_all(disks);
  return given > 0 ? std::min(1.0, chance_of_all(more) / given) : 0;
}

// The probability that a block has a shard on each of `disks`, which are on different servers.
double Overlap::chance_of_all(const std::vector<uint32_t>& disks) {
  std::map<uint32_t, uint32_t> by_zone;
  for (const uint32_t disk : disks) ++by_zone[hardware_.zone_of(hardware_.server_of(disk))];
  const auto [found, is_new] = known_.try_emplace(sorted_counts(by_zone));
  if (is_new) found->second = chance_of(found->first);
  return found->second;
}

double Overlap::chance_of(const Counts& wanted) const {
  const uint32_t zones = hardware_.zones == 0 ? hardware_.servers : hardware_.zones;
  const uint32_t servers_of_zone = hardware_.servers / zones;
  double choices = falling_factorial(zones, wanted.size());
  for (const uint32_t count : wanted) {
    choices *= falling_factorial(servers_of_zone, count);
    for (uint32_t i = 0; i < count; ++i) choices *= hardware_.disks;
  }
  double ways = 0;
  for (const auto& [shape, share] : shapes_) {
    std::map<uint32_t, uint32_t> zones_by_shards;
    for (const uint32_t shards : shape) ++zones_by_shards[shards];
    ways += share * matchings(wanted, zones_by_shards);
  }
  return ways / choices;
}

}  // namespace dogfs::sim
