#pragma once
// Merges the points of one run that are alike, so that a fault is tried at only the first of them.
// README.md says which points are alike. Pure.

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "sim/run/runner/witness/point_watch.h"

namespace dogfs::sim {

// The most points that one run may keep.
inline constexpr size_t kPointsKeptMax = 20'000;

struct MergedPoints {
  uint64_t seen = 0;
  std::vector<SeenPoint> kept = {};  // in the order of their times
};

// "chunk" for "chunk-3".
std::string_view role_of_node(std::string_view node);
// Equal for two points that have the same roles and the same event.
std::string kind_of_point(const Point& point);

class PointMerger {
 public:
  // Ignores the points up to the time `after`. With `merges` false, keeps all later points.
  PointMerger(Instant after, bool merges) : after_(after), merges_(merges) {}

  // Keeps one point more than kPointsKeptMax at most.
  void add(const SeenPoint& seen);
  const MergedPoints& points() const { return points_; }

 private:
  const Instant after_;
  const bool merges_;
  MergedPoints points_;
  std::set<std::string> known_;
};

}  // namespace dogfs::sim
