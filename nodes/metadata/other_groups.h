#pragma once
// OtherGroups: lets the root group's leader answer for the whole cluster. Operators talk only to
// that leader, which adds up the groups' statuses. Before cluster version 14 it also relays
// heartbeats and shard reports to the other groups. In a cluster with one group each method does
// nothing. Owned by the metadata node; one thread.

#include <map>
#include <vector>

#include "core/env/env.h"
#include "core/env/task.h"
#include "core/proto/cluster_codec.h"
#include "core/proto/messages.h"
#include "core/raft/types.h"
#include "core/repair/rows.h"

namespace dogfs::nodes {

class GroupDirectory;
class GroupReplica;

class OtherGroups {
 public:
  OtherGroups(Env& env, GroupReplica& root, GroupDirectory& directory);
  OtherGroups(const OtherGroups&) = delete;
  OtherGroups& operator=(const OtherGroups&) = delete;

  proto::GroupNews answer_status_report(const proto::GroupNews& news);

  // Fetches the current status of every group, which the methods below then use.
  Task<> refresh_statuses();
  std::vector<proto::GroupStatus> statuses() const;
  void add_to(metadata::ClusterStatus& status) const;
  void add_to(proto::RepairReport& report) const;
  void add_to(proto::FreeingReport& freeing, NodeId node) const;
  uint64_t releasing_bytes() const;  // the sum of Deletion::releasing_bytes()
  // Whether every other group has found that it needs no shard of this dead server.
  bool can_spare_server(const placement::Node& node) const;
  // kUnavailable while a group moves, has no leader, or has a member that the root group lacks.
  Result<void> check_members_follow() const;
  // kPrecondition if a group would have no majority without this server and its directory. A
  // directory that has lost its place is set aside, and a group that needed it would be lost.
  Result<void> check_can_spare(const raft::Member& leaver) const;

  // Takes the deletions and shard checks of other groups out of the request.
  using Parts = std::map<GroupId, proto::HeartbeatRequest>;
  Parts take_parts(proto::HeartbeatRequest& request) const;
  // Sends each group its part of a heartbeat, and merges the replies. Returns false if some shard
  // check results were not recorded.
  Task<bool> relay(Parts parts, proto::HeartbeatReply& reply);
  // Forwards a page of a shard report to the metadata group that owns the page's first block.
  Task<Result<proto::ShardReportReply>> compare_page(proto::ShardReportRequest page);
  // The blocks of all other groups. kUnavailable: a group does not answer.
  Task<Result<void>> visit_blocks(repair::VisitBlock visit);

 private:
  std::vector<GroupId> others() const;
  void take(const proto::GroupStatus& status);
  void share_unreadable_blocks(proto::GroupNews& answer);
  Task<> ask_status(GroupId group);
  Task<> relay_to(GroupId group, proto::HeartbeatRequest part, proto::HeartbeatReply& reply,
                  bool& recorded);
  void name_directories(proto::GroupStatus& status) const;

  Env& env_;
  GroupReplica& root_;
  GroupDirectory& directory_;
  Term term_;  // this server's term as leader at the last status report
};

}  // namespace dogfs::nodes
