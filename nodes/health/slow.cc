#include "nodes/health/slow.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include <fmt/format.h>

#include "core/placement/outliers.h"
#include "nodes/client/client.h"
#include "nodes/client/group_admin.h"

namespace dogfs::nodes {
namespace {

using placement::Node;
using placement::NodeState;
using placement::Slowness;

bool is_heard(const GroupView& group, const Node& node) {
  return (node.state == NodeState::kLive || node.state == NodeState::kDraining) &&
         !is_dead(group, node);
}

// Compares a server's latency with its peers', in words. Empty if either is not measured yet.
std::string latency_comparison_text(const char* measured, uint32_t own_us, uint32_t usual_us) {
  if (own_us == 0 || usual_us == 0) return "";
  if (own_us / 2 <= usual_us) return " (the latest measurement is normal again)";
  return fmt::format(" ({} takes {:.1f} ms, and {:.1f} ms elsewhere)", measured, own_us / 1000.0,
                     usual_us / 1000.0);
}

std::string latency_comparison_text(const proto::DiskReport& disk) {
  return latency_comparison_text("a small write", disk.latency_us, disk.usual_latency_us);
}

Finding slow_server(const Node& node, const proto::DiskReports& report) {
  const bool links = node.slow == Slowness::kLinks;
  const auto disk = std::ranges::find_if(report.disks, &proto::DiskReport::slow);
  std::string figures;
  if (links && proto::latency_of(report.transfer_us) >= placement::Outliers::kEndless)
    figures = " (a test transfer never ends, as when its port drops large packets)";
  else if (links && report.transfer_us > 0)
    figures =
        latency_comparison_text("a test transfer", report.transfer_us, report.usual_transfer_us);
  else if (links)
    figures =
        latency_comparison_text("a round trip", report.round_trip_us, report.usual_round_trip_us);
  else if (disk != report.disks.end())
    figures = latency_comparison_text(*disk);
  return {"SERVER_SLOW", false,
          fmt::format("{} has slow {}{}; it is read last, and gets new shards only where no other "
                      "server can take them",
                      node.name, placement::slowness_name(node.slow), figures),
          fmt::format("check {} of its machine. The server is used again once it is quick; if it "
                      "stays slow: dogfs admin drain {}",
                      links ? "the network and the processors" : "the disks and the kernel's log",
                      node.name)};
}

Finding slow_disk(const Node& node, const proto::DiskReport& disk) {
  return {"DISK_SLOW", false,
          fmt::format("{}: {} is slow{}; new shards go to the server's other disks", node.name,
                      disk.name, latency_comparison_text(disk)),
          fmt::format("check the disk and the kernel's log. The disk is used again once it is "
                      "quick; if it stays slow: dogfs admin drain {}:{}",
                      node.name, disk.name)};
}

}  // namespace

bool is_slow(const GroupView& group, const Node& node) {
  return node.slow != Slowness::kNone && is_heard(group, node);
}

std::vector<Finding> slow_findings(const GroupView& group, const ClusterStatus& status) {
  std::vector<Finding> all;
  const proto::DiskReports unheard{};
  for (const auto& [id, node] : status.map.nodes()) {
    if (!is_heard(group, node)) continue;
    const auto found = std::ranges::find(group.disks, id, &proto::DiskReports::node);
    const proto::DiskReports& report = found == group.disks.end() ? unheard : *found;
    if (node.slow != Slowness::kNone) all.push_back(slow_server(node, report));
    if (node.slow == Slowness::kDisks || report.disks.size() < 2) continue;
    for (const proto::DiskReport& disk : report.disks)
      if (disk.slow && disk.failure.empty()) all.push_back(slow_disk(node, disk));
  }
  return all;
}

}  // namespace dogfs::nodes
