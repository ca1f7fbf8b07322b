#include "nodes/health/health.h"

#include <algorithm>
#include <map>

#include <nlohmann/json.hpp>

#include "core/namespace/cluster_version.h"
#include "nodes/client/client.h"
#include "nodes/client/group_admin.h"

namespace dogfs::nodes {
namespace {

using nlohmann::json;
using placement::NodeKind;
using placement::NodeState;
using Findings = std::vector<Finding>;

constexpr uint64_t kFullPercent = 90;
constexpr uint64_t kFailingShards = 10;  // that the scrub could not read
constexpr int64_t kSkewSeconds = 60;     // far above what a heartbeat is late

std::string joined(const std::vector<std::string>& names) {
  return fmt::format("{}", fmt::join(names, ", "));
}

std::string blocks(uint64_t count) {
  return fmt::format("{} {}", count, count == 1 ? "block" : "blocks");
}

// The files of a finding, or where they are named.
std::string files_of(const proto::RepairReport& repair) {
  if (repair.unreadable_files.empty()) return "";
  return fmt::format(". Files, some or all: {}", joined(repair.unreadable_files));
}

void judge_blocks(const GroupView& group, const ClusterStatus& status, Findings& out) {
  const proto::RepairReport& repair = group.repair;
  if (status.settings.cluster_version < metadata::kPlacementsVersion) {
    out.push_back({"REPAIR_OFF", false,
                   "lost shards are not made anew: the cluster still runs as an older version",
                   "dogfs admin upgrade, once all servers run this build"});
    return;
  }
  if (!repair.surveyed) {
    out.push_back(
        {"BLOCKS_UNCHECKED", false,
         "the leader is looking at all blocks, because it is new, or servers have come or gone",
         "wait some seconds"});
    return;
  }
  if (repair.lost > 0)
    out.push_back({"DATA_LOST", true,
                   fmt::format("{} cannot be read any more: too few shards are left{}",
                               blocks(repair.lost), files_of(repair)),
                   "dogfs fsck names all files, also in the trash. Give back disks that were "
                   "replaced, if there are any; they "
                   "still have theirs"});
  if (repair.unreadable > 0)
    out.push_back({"BLOCKS_UNREADABLE", true,
                   fmt::format("{} cannot be read until servers are back{}",
                               blocks(repair.unreadable), repair.lost > 0 ? "" : files_of(repair)),
                   "start the chunk servers that are silent"});
  if (repair.at_risk > 0)
    out.push_back({"BLOCKS_AT_RISK", true,
                   fmt::format("the next loss may make {} unreadable", blocks(repair.at_risk)),
                   "they are repaired first; stop and replace no chunk server until then"});
  const uint64_t worse = repair.lost + repair.unreadable + repair.at_risk;
  if (repair.blocks > worse)
    out.push_back(
        {"BLOCKS_DEGRADED", false,
         fmt::format("{} lack shards, or have some on silent servers; {} are being repaired",
                     blocks(repair.blocks - worse), repair.under_way),
         "nothing: they are repaired by themselves"});
  if (repair.without_place > 0)
    out.push_back(
        {"NO_PLACE_FOR_SHARDS", false,
         fmt::format("no chunk server can take what {} lack", blocks(repair.without_place)),
         "start silent chunk servers, or add some: each shard of a block needs another"});
}

void judge_metadata(const GroupView& group, Findings& out) {
  std::vector<std::string> silent;
  std::vector<std::string> full;
  size_t voters = 0;
  size_t heard = 0;
  for (const auto& member : group.members) {
    const bool votes = member.part == "voter";
    voters += votes;
    heard += votes && member.heard;
    if (!member.heard) silent.push_back(member.name);
    if (member.short_of_space) full.push_back(member.name);
  }
  const bool no_margin = voters > 1 && heard <= voters / 2 + 1 && heard < voters;
  if (!silent.empty())
    out.push_back(
        {no_margin ? "METADATA_NO_MARGIN" : "METADATA_SILENT", no_margin,
         fmt::format("the leader does not hear of {}{}", joined(silent),
                     no_margin ? "; if one more goes, nothing can be read or changed" : ""),
         "start it again; its log tells why it ended"});
  if (!full.empty())
    out.push_back({"METADATA_DISK_FULL", true, fmt::format("the disk of {} is full", joined(full)),
                   "make space there"});
}

void judge_servers(const GroupView& group, const ClusterStatus& status, Findings& out) {
  std::vector<std::string> dead;
  std::vector<std::string> silent;
  std::vector<std::string> full;
  for (const auto& [id, node] : status.map.nodes()) {
    if (node.kind != NodeKind::kChunk) continue;
    const auto report = std::ranges::find(group.disks, id, &proto::DiskReports::node);
    const bool died_draining =
        node.state == NodeState::kDraining && report != group.disks.end() && report->dead;
    if (node.state == NodeState::kDead || died_draining) dead.push_back(node.name);
    if (node.state == NodeState::kSuspect) silent.push_back(node.name);
    const bool takes = node.state == NodeState::kLive && node.capacity_bytes > 0;
    const uint64_t percent = node.used_bytes / (node.capacity_bytes / 100 + 1);
    if (takes && percent >= kFullPercent)
      full.push_back(fmt::format("{} ({} % used)", node.name, percent));
  }
  if (!dead.empty())
    out.push_back({"SERVER_DEAD", false,
                   fmt::format("chunk servers that are dead: {}", joined(dead)),
                   "start them again; what they have is made anew if they stay away"});
  if (!silent.empty())
    out.push_back(
        {"SERVER_SILENT", false,
         fmt::format("chunk servers that do not answer: {}", joined(silent)),
         "wait some seconds; if it lasts, check that they run and can be reached from here"});
  if (!full.empty())
    out.push_back({"SPACE_LOW", false, fmt::format("nearly full: {}", joined(full)),
                   "remove files, or add disks or chunk servers"});
}

// A server without a zone is a zone of its own, so this is said only where zones were named.
void judge_zones(const ClusterStatus& status, Findings& out) {
  std::map<std::string, uint32_t> zones;
  uint32_t servers = 0;
  for (const auto& [id, node] : status.map.nodes()) {
    if (node.kind != NodeKind::kChunk || node.state == NodeState::kGone) continue;
    ++zones[placement::zone_of(node)];
    ++servers;
  }
  const placement::Policy& policy = status.settings.policy;
  uint32_t room = 0;
  for (const auto& [zone, count] : zones)
    room += std::min(count, std::max(1u, policy.parity_shards()));
  if (room >= std::min(servers, policy.width())) return;
  out.push_back({"TOO_FEW_ZONES", false,
                 fmt::format("the loss of one zone can make files unreadable: {} survives {} lost "
                             "shards, and some zone has to hold more",
                             policy.text(), policy.parity_shards()),
                 "add chunk servers in other zones (--zone)"});
}

void judge_disk(const std::string& server, const proto::DiskReport& disk, Findings& out) {
  const std::string unused = fmt::format("{}: {} is not used: {}", server, disk.name, disk.failure);
  if (disk.unmounted)
    out.push_back({"DISK_NOT_MOUNTED", false, unused, "mount it, and start the server again"});
  else if (!disk.failure.empty())
    out.push_back({"DISK_FAILED", false, unused,
                   "if the cause is mended, restart the server; else replace the disk, and start "
                   "the server once with --replace-lost"});
  else if (disk.doubted >= kFailingShards)
    out.push_back(
        {"DISK_FAILING", false,
         fmt::format("{}: the scrub found damage on {} {} times since the server started", server,
                     disk.name, disk.doubted),
         fmt::format("empty it, and then replace it: dogfs admin drain {}:{}", server, disk.name)});
}

void judge_disks(const GroupView& group, const ClusterStatus& status, Findings& out) {
  for (const auto& server : group.disks) {
    const auto* node = status.map.find(server.node);
    if (node == nullptr || node->state == NodeState::kGone) continue;
    for (const auto& disk : server.disks) judge_disk(server.name, disk, out);
    const int64_t ahead = server.clock_ahead_seconds;
    if (ahead > kSkewSeconds || ahead < -kSkewSeconds)
      out.push_back({"CLOCK_SKEW", false,
                     fmt::format("the clock of {} differs by {:+} seconds from the leader's; data "
                                 "is safe, but times of files and logs may mislead",
                                 server.name, ahead),
                     "synchronize the clocks of both machines: timedatectl set-ntp true"});
  }
}

}  // namespace

Findings findings(const GroupView& group, const ClusterStatus& status) {
  Findings out;
  judge_blocks(group, status, out);
  judge_metadata(group, out);
  judge_servers(group, status, out);
  judge_zones(status, out);
  judge_disks(group, status, out);
  Findings errors_first;
  for (const bool error : {true, false})
    for (const Finding& finding : out)
      if (finding.error == error) errors_first.push_back(finding);
  return errors_first;
}

json status_json(const GroupView& group, const ClusterStatus& status) {
  const Findings all = findings(group, status);
  json found = json::array();
  for (const Finding& finding : all)
    found.push_back({{"code", finding.code},
                     {"severity", finding.error ? "error" : "warning"},
                     {"what", finding.what},
                     {"next", finding.next}});
  const proto::RepairReport& repair = group.repair;
  const auto known = [&](uint64_t count) { return repair.surveyed ? json(count) : json(); };
  const metadata::Counters& counters = status.counters;
  return {{"healthy", all.empty()},
          {"findings", found},
          {"version", status.settings.cluster_version},
          {"leader", group.leader.value},
          {"term", group.term.value},
          {"files", counters.files},
          {"directories", counters.directories},
          {"file_bytes", status.file_bytes},
          {"blocks", counters.blocks},
          {"blocks_to_repair", known(repair.blocks)},
          {"blocks_at_risk", known(repair.at_risk)},
          {"blocks_unreadable", known(repair.unreadable)},
          {"blocks_lost", known(repair.lost)},
          {"unreadable_files", repair.unreadable_files},
          {"blocks_under_repair", known(repair.under_way)},
          {"blocks_to_move", known(repair.moving)},
          {"blocks_to_balance", known(repair.balancing)},
          {"blocks_repaired", repair.repaired}};
}

}  // namespace dogfs::nodes
