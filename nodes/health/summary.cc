#include "nodes/health/summary.h"

#include <algorithm>
#include <map>

#include <fmt/ranges.h>

#include "core/base/words.h"
#include "core/placement/failure_domains.h"
#include "nodes/client/client.h"
#include "nodes/client/group_admin.h"
#include "nodes/health/groups.h"
#include "nodes/health/health.h"
#include "nodes/health/master_key.h"

namespace dogfs::nodes {
namespace {

using Sentences = std::vector<std::string>;

constexpr size_t kCausesMax = 4;

std::string join_sentences(Sentences all) {
  std::erase(all, "");
  return fmt::format("{}", fmt::join(all, " "));
}

std::string since(const proto::RepairReport& repair, NodeId node) {
  const auto absence = std::ranges::find(repair.absences, node, &proto::AbsenceReport::node);
  if (absence == repair.absences.end()) return "";
  const uint32_t minutes = absence->since_wall_seconds / 60;
  return fmt::format(" since {:02}:{:02} UTC", minutes / 60 % 24, minutes % 60);
}

Sentences cause_sentences(const GroupView& group, const ClusterStatus& status) {
  Sentences all;
  if (!group.repair.rollback.empty())
    all.emplace_back("The metadata were restored from an old copy, so the cluster is read-only.");
  for (const auto& member : group.members)
    if (!member.heard)
      all.push_back(member.name + (member.disk_hangs ? " has a hung disk." : " does not answer."));
  for (const auto& [id, node] : status.map.nodes()) {
    if (node.kind != placement::NodeKind::kChunk) continue;
    if (is_dead(group, node))
      all.push_back(fmt::format("{} is dead{}.", node.name, since(group.repair, id)));
    else if (node.state == placement::NodeState::kSuspect)
      all.push_back(fmt::format("{} is unresponsive{}.", node.name, since(group.repair, id)));
  }
  for (const auto& server : group.disks)
    for (const auto& disk : server.disks)
      if (!disk.failure.empty())
        all.push_back(fmt::format("A disk of {} {}.", server.name,
                                  disk.unmounted ? "is not mounted" : "has failed"));
  if (all.size() > kCausesMax) {
    const size_t more = all.size() - kCausesMax + 1;
    all.resize(kCausesMax - 1);
    all.push_back(fmt::format("{} other servers or disks are unavailable.", more));
  }
  if (all.empty() && group.repair.blocks > 0)
    all.push_back(
        fmt::format("Shards of {} are missing or damaged.", counted(group.repair.blocks, "block")));
  return all;
}

std::string margin_sentence(const proto::RepairReport& repair) {
  if (const uint64_t unreadable = repair.lost + repair.unreadable; unreadable > 0)
    return counted(unreadable, "block") + " cannot be read.";
  if (repair.margin == 0 || repair.damaged > 0) return "Some data survives no further failure.";
  if (repair.margin == 1) return "The data survives one more failure.";
  return fmt::format("The data survives {} more failures.", repair.margin);
}

std::string rebuild_sentence(const proto::RepairReport& repair, const ClusterStatus& status) {
  if (!repair.rollback.empty()) return "Nothing is rebuilt or deleted.";
  if (repair.under_way > 0) return "Rebuilding is in progress.";
  if (repair.without_room > 0) return "Rebuilding waits for room.";
  if (repair.without_place > 0) return "Rebuilding waits for another chunk server.";
  if (repair.blocks == repair.lost + repair.unreadable) return "";
  if (lacks_spare_server(status)) return "Rebuilding waits for another chunk server.";
  uint64_t soonest = UINT64_MAX;
  for (const auto& absence : repair.absences)
    soonest = std::min(soonest, absence.rebuild_in_seconds);
  if (soonest == 0 || soonest == UINT64_MAX) return "Rebuilding starts now.";
  return fmt::format("Rebuilding starts in {}.", seconds_in_words(soonest));
}

}  // namespace

std::string summary(const GroupView& group, const ClusterStatus& status) {
  Sentences all = cause_sentences(group, status);
  if (const std::string stopped = groups_without_quorum(group); !stopped.empty())
    all.push_back(fmt::format("Metadata {}.", stopped));
  all.push_back(master_key_sentence(group));
  all.push_back(summary_without_causes(group, status));
  return join_sentences(std::move(all));
}

std::string summary_without_causes(const GroupView& group, const ClusterStatus& status) {
  if (!groups_without_quorum(group).empty())
    return "Some files and folders cannot be reached until more metadata servers answer.";
  if (!group.repair.surveyed || group.repair.blocks == 0) return "";
  return join_sentences({margin_sentence(group.repair), rebuild_sentence(group.repair, status)});
}

namespace {

std::vector<std::string> layout_notes(const GroupView& group, const ClusterStatus& status) {
  const placement::FailureDomains domains(status.map);
  if (status.map.registered(placement::NodeKind::kChunk) == 0) return {};
  if (domains.is_single_machine())
    return {"all chunk servers run on one machine; files do not survive the loss of that machine"};
  std::map<std::string, size_t> voters;
  size_t all = 0;
  for (const auto& member : group.members) {
    if (member.part != "voter") continue;
    ++voters[placement::machine_of(member.address)];
    ++all;
  }
  for (const auto& [machine, count] : voters)
    if (2 * count >= all)
      return {fmt::format(
          "without machine {}, the metadata servers have no majority; run three on three machines",
          machine)};
  return {};
}

}  // namespace

std::vector<std::string> notes(const GroupView& group, const ClusterStatus& status) {
  std::vector<std::string> all = layout_notes(group, status);
  if (const auto exposed = spread_note(group, status)) all.push_back(*exposed);
  if (!groups_without_quorum(group).empty())
    all.emplace_back(
        "the counts of files and bytes may leave out metadata groups without a quorum");
  for (const GroupMember& member : group.members)
    if (member.damage && !member.damage->unrepaired)
      all.push_back(
          fmt::format("{} has recovered from damage on its disk ({} so far). The latest: {}",
                      member.name, member.damage->found, member.damage->reason));
  if (group.security == trust::Mode::kAllow)
    all.emplace_back(
        "security is `allow`, which keeps nobody out; close the cluster with: dogfs admin security "
        "require");
  return all;
}

}  // namespace dogfs::nodes
