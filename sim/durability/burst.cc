#include "sim/durability/burst.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <map>
#include <numeric>
#include <utility>
#include <vector>

#include "core/base/random.h"
#include "sim/durability/overlap.h"

namespace dogfs::sim {
namespace {

constexpr uint64_t kBurstSamples = 1000;

// The hypergeometric distribution: for each n, the probability that n of the `shards`, each on a
// different one of the `servers`, are on `dead` servers.
struct HitDistribution {
  uint32_t servers = 0;
  uint32_t dead = 0;

  std::vector<double> hits_among(uint32_t shards) const {
    std::vector<double> chances(shards + 1);
    chances[0] = 1;
    for (uint32_t placed = 0; placed < shards; ++placed) {
      for (uint32_t hits = placed + 1; hits-- > 0;) {
        const double hit = std::clamp((1.0 * dead - hits) / (servers - placed), 0.0, 1.0);
        chances[hits + 1] += chances[hits] * hit;
        chances[hits] *= 1 - hit;
      }
    }
    return chances;
  }
};

// Computes the probability that a burst loses one block, zone by zone. By symmetry, each visited
// zone is equally likely to hold any of the block's remaining per-zone shard counts.
class ZoneWalk {
 public:
  ZoneWalk(const DurabilityModel& model, const Overlap& overlap)
      : zones_left_(model.hardware.zones),
        servers_of_zone_(model.hardware.servers / model.hardware.zones),
        spared_(model.policy.parity_shards()) {
    for (const auto& [shape, share] : overlap.shapes()) ways_[{shape, 0}] = share;
  }

  void pass_zone(uint32_t dead) {
    for (const auto& [way, chance] : std::exchange(ways_, {})) {
      const auto& [shape, missing] = way;
      const double each = chance / zones_left_;
      if (shape.size() < zones_left_)
        ways_[way] += each * static_cast<double>(zones_left_ - shape.size());
      for (auto zone = shape.begin(); zone != shape.end();) {
        const auto others = std::upper_bound(zone, shape.end(), *zone, std::greater());
        Overlap::Counts rest = shape;
        rest.erase(rest.begin() + (zone - shape.begin()));
        const std::vector<double> hits = HitDistribution{servers_of_zone_, dead}.hits_among(*zone);
        for (uint32_t i = 0; i < hits.size(); ++i)
          (missing + i > spared_ ? lost_ : ways_[{rest, missing + i}]) +=
              each * static_cast<double>(others - zone) * hits[i];
        zone = others;
      }
    }
    --zones_left_;
  }
  double lost() const { return lost_; }

 private:
  uint32_t zones_left_;
  const uint32_t servers_of_zone_;
  const uint32_t spared_;
  // The probability of each state: the shard counts of the unvisited zones, and the shards lost so
  // far.
  std::map<std::pair<Overlap::Counts, uint32_t>, double> ways_;
  double lost_ = 0;
};

double chance_of_any_block(double blocks, double each) {
  return each >= 1 ? 1 : -std::expm1(blocks * std::log1p(-each));
}

// Samples bursts. Maps each distribution of dead servers over zones to its frequency.
std::map<Overlap::Counts, double> sample_bursts(const Hardware& hardware, uint32_t dead,
                                                Random random) {
  std::vector<uint32_t> servers(hardware.servers);
  std::iota(servers.begin(), servers.end(), 0);
  std::map<Overlap::Counts, double> bursts;
  for (uint64_t drawn = 0; drawn < kBurstSamples; ++drawn) {
    Overlap::Counts by_zone(hardware.zones);
    for (uint32_t i = 0; i < dead; ++i) {
      std::swap(servers[i], servers[random.between(i, servers.size() - 1)]);
      ++by_zone[hardware.zone_of(servers[i])];
    }
    std::erase(by_zone, 0U);
    std::ranges::sort(by_zone, std::greater());
    bursts[by_zone] += 1.0 / kBurstSamples;
  }
  return bursts;
}

}  // namespace

BurstLoss estimate_burst(const DurabilityModel& model, double share, uint64_t seed) {
  const Hardware& hardware = model.hardware;
  const auto dead = static_cast<uint32_t>(std::max(1.0, std::round(share * hardware.servers)));
  const std::vector<double> hits =
      HitDistribution{hardware.servers, dead}.hits_among(model.policy.width());
  const double each = std::reduce(hits.begin() + model.policy.parity_shards() + 1, hits.end());
  BurstLoss loss{dead, model.blocks * each, chance_of_any_block(model.blocks, each)};
  // Zones do not change the mean loss, but concentrate it in fewer bursts, which lowers `loss.any`.
  constexpr double kCertainBlocks = 1e3;
  const bool one_zone_each = hardware.zones == 0 || hardware.zones == hardware.servers;
  if (one_zone_each || each == 0) return loss;
  const Overlap overlap(hardware, model.policy);
  double any = 0;
  for (const auto& [by_zone, bursts] : sample_bursts(hardware, dead, Random(seed))) {
    ZoneWalk walk(model, overlap);
    for (const uint32_t dead_in_zone : by_zone)
      if (model.blocks * walk.lost() < kCertainBlocks) walk.pass_zone(dead_in_zone);
    any += bursts * chance_of_any_block(model.blocks, walk.lost());
  }
  // A loss is possible, even if no sampled burst had one.
  loss.any = std::min(loss.any, any > 0 ? any : 1.0 / kBurstSamples);
  return loss;
}

}  // namespace dogfs::sim
