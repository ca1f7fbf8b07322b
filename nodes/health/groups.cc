#include "nodes/health/groups.h"

#include <algorithm>
#include <set>

#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "core/base/words.h"
#include "core/placement/sites.h"
#include "nodes/client/client.h"
#include "nodes/client/group_admin.h"

namespace dogfs::nodes {
namespace {

constexpr size_t kListedOfGroupsMax = 8;  // the most groups or directories named in a message

std::string first_few(std::vector<std::string> all) {
  const bool cut = all.size() > kListedOfGroupsMax;
  if (cut) all.resize(kListedOfGroupsMax);
  return fmt::format("{}{}", fmt::join(all, ", "), cut ? " and more" : "");
}

// All metadata servers are in the root group, so its leader knows which are unresponsive.
bool root_misses(const GroupView& view, NodeId node) {
  return std::ranges::none_of(
      view.members, [&](const GroupMember& member) { return member.node == node && member.heard; });
}

struct ExposedGroup {
  GroupId id;
  placement::QuorumRisk exposure;
};

// The groups that one zone's or machine's failure would stop. A move can only use servers that
// answer, and cannot help the root group, which is on all servers.
std::vector<ExposedGroup> exposed_groups(const GroupView& view, const ClusterStatus& status) {
  const placement::Sites sites(status.map);
  std::vector<NodeId> all;
  std::vector<NodeId> heard;
  for (const GroupMember& member : view.members) {
    if (member.part != "voter") continue;
    all.push_back(member.node);
    if (member.heard) heard.push_back(member.node);
  }
  std::vector<ExposedGroup> out;
  if (const auto root = sites.find_quorum_risk(all, all))
    out.push_back({kRootGroup, {root->domain, false}});
  for (const GroupSummary& group : view.groups) {
    if (group.id == kRootGroup || !group.available || group.moving) continue;
    std::vector<NodeId> voters;
    voters.reserve(group.voters.size());
    for (const proto::GroupVoter& voter : group.voters) voters.push_back(voter.node);
    if (const auto exposure = sites.find_quorum_risk(voters, heard))
      out.push_back({group.id, *exposure});
  }
  return out;
}

}  // namespace

std::string groups_without_quorum(const GroupView& view) {
  std::vector<std::string> ids;
  for (const GroupSummary& group : view.groups)
    if (!group.available) ids.push_back(fmt::to_string(group.id.value));
  if (ids.empty()) return "";
  return fmt::format("{} {} {} no quorum", singular_or_plural(ids.size(), "group", "groups"),
                     first_few(ids), singular_or_plural(ids.size(), "has", "have"));
}

std::optional<Finding> groups_finding(const GroupView& view) {
  const std::string cause = groups_without_quorum(view);
  if (cause.empty()) return std::nullopt;
  std::set<std::string> directories;
  std::set<std::string> silent;
  for (const GroupSummary& group : view.groups) {
    if (group.available) continue;
    directories.insert(group.directories.begin(), group.directories.end());
    for (const proto::GroupVoter& voter : group.voters)
      if (root_misses(view, voter.node)) silent.insert(voter.name);
    if (!group.voters.empty()) continue;
    // A new leader of the root group has never heard this group, so any server may be a member.
    for (const GroupMember& member : view.members)
      if (!member.heard) silent.insert(member.name);
  }
  const std::string concerned =
      directories.empty() ? "some paths"
                          : "some paths in " + first_few({directories.begin(), directories.end()});
  return Finding{"GROUP_NO_QUORUM", true,
                 fmt::format("metadata {}: {} cannot be read or changed", cause, concerned),
                 silent.empty()
                     ? "wait a few seconds for an election; if none comes, dogfs admin groups "
                       "lists the members, and their logs tell why"
                     : fmt::format("start {} again, with the same data", fmt::join(silent, ", "))};
}

std::optional<Finding> disagreement_finding(const GroupView& view) {
  std::vector<std::string> ids;
  uint64_t refused = 0;
  for (const GroupSummary& group : view.groups) {
    refused += group.refused_outcomes;
    if (group.refused_outcomes > 0) ids.push_back(fmt::to_string(group.id.value));
  }
  if (ids.empty()) return std::nullopt;
  return Finding{
      "GROUPS_DISAGREE", true,
      fmt::format("the metadata groups disagree: a group has lost its lock, and refuses the "
                  "outcome of {} of {} {}",
                  counted(refused, "committed transaction"),
                  singular_or_plural(ids.size(), "group", "groups"), first_few(ids)),
      "keep the servers' logs; then dogfs admin export and import into a new cluster, or stop all "
      "metadata servers for: dogfs admin recover"};
}

std::optional<Finding> spread_finding(const GroupView& view, const ClusterStatus& status) {
  std::vector<std::string> groups;
  for (const auto& [id, exposure] : exposed_groups(view, status))
    if (exposure.avoidable) groups.push_back(fmt::format("{} ({})", id.value, exposure.domain));
  if (groups.empty()) return std::nullopt;
  return Finding{
      "GROUP_NOT_SPREAD", false,
      fmt::format("the loss of one zone or machine would stop metadata {} {}",
                  singular_or_plural(groups.size(), "group", "groups"), first_few(groups)),
      "dogfs admin groups auto on spreads the members; or choose them yourself: dogfs "
      "admin groups move"};
}

std::optional<std::string> spread_note(const GroupView& view, const ClusterStatus& status) {
  for (const auto& [id, exposure] : exposed_groups(view, status))
    if (!exposure.avoidable)
      return fmt::format(
          "the loss of {} would stop {}; spread the metadata servers evenly over three zones or "
          "machines",
          exposure.domain,
          id == kRootGroup ? "the metadata" : fmt::format("metadata group {}", id.value));
  return std::nullopt;
}

nlohmann::json group_json(const GroupSummary& group) {
  using nlohmann::json;
  json zones = json::array();
  for (const proto::GroupVoter& voter : group.voters) zones.push_back(voter.zone);
  return {{"group", group.id.value},
          {"last_slot", group.last_slot},
          {"available", group.available},
          {"leader", group.available ? json(group.leader_name()) : json()},
          {"term", group.term.value},
          {"members", group.voter_names()},
          {"zones", zones},
          {"moving", group.moving},
          {"rows", group.rows},
          {"memory", group.memory_bytes},
          {"load", group.load},
          {"files", group.files},
          {"shared_directories", group.shared_directories},
          {"directories", group.directories}};
}

void describe_groups(const GroupView& view, Metrics& metrics) {
  uint64_t without_quorum = 0;
  for (const GroupSummary& group : view.groups) {
    const std::string label = metric_label("group", fmt::to_string(group.id.value));
    metrics.add("dogfs_group_available", "1 when the group has a leader.", group.available, label);
    without_quorum += !group.available;
    if (!group.available) continue;  // an unavailable group's figures are outdated
    metrics.add("dogfs_group_rows", "Rows of metadata.", group.rows, label);
    metrics.add("dogfs_group_memory_bytes", "Its keys and values, on each member.",
                group.memory_bytes, label);
    metrics.add("dogfs_group_load", "Requests a second.", group.load, label);
  }
  metrics.add("dogfs_groups", "Raft groups of metadata.",
              std::max<uint64_t>(view.groups.size(), 1));
  metrics.add("dogfs_groups_without_quorum", "Groups that have no leader.", without_quorum);
}

}  // namespace dogfs::nodes
