#include "sim/explore/merged_points.h"

#include <fmt/format.h>

namespace dogfs::sim {

std::string_view role_of_node(std::string_view node) { return node.substr(0, node.find('-')); }

std::string kind_of_point(const Point& point) {
  return fmt::format("{}>{}:{}", role_of_node(point.node), role_of_node(point.to), point.event);
}

void PointMerger::add(const SeenPoint& seen) {
  if (seen.at <= after_) return;
  ++points_.seen;
  if (points_.kept.size() > kPointsKeptMax) return;
  const std::string key = fmt::format("{}|{}|{}", kind_of_point(seen.point), seen.state, seen.step);
  if (!merges_ || known_.insert(key).second) points_.kept.push_back(seen);
}

}  // namespace dogfs::sim
