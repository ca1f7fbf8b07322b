#pragma once
// GroupBalancer: on the root group's leader, splits and moves the other groups, by itself or at an
// operator's request. It always keeps their members among the root group's voters, and spreads
// their leaders. With `auto on` it also replaces dead members, splits groups by size and load, and
// moves groups to the fixed sets of servers. Owned by the metadata node; one thread.

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "core/proto/messages.h"
#include "core/rpc/server.h"
#include "nodes/metadata/membership/fault_tolerance.h"
#include "nodes/metadata/partition/member_plan.h"

namespace dogfs::nodes {

class GroupDirectory;
class GroupReplica;
class KeyWatch;
class OtherGroups;

class GroupBalancer {
 public:
  GroupBalancer(Env& env, GroupOptions options, GroupReplica& root, GroupDirectory& directory,
                OtherGroups& others, KeyWatch& keys)
      : env_(env),
        options_(std::move(options)),
        root_(root),
        directory_(directory),
        others_(others),
        keys_(keys) {}

  void register_with(rpc::Server& server);
  // Balances the groups until cancelled.
  Task<> run();
  // The failures that the cluster tolerates with these root voters. Valid only on the leader.
  FaultTolerance fault_tolerance(const std::vector<raft::Member>& servers) const;

 private:
  using Request = proto::ChangeGroupsRequest;
  using Reply = proto::ChangeGroupsReply;

  // The target sets of servers. They change only with the servers, so that moves converge.
  struct ChosenSets {
    std::vector<raft::Member> servers;
    placement::Sites sites;
    ServerSets sets;
  };

  GroupLayout layout() const;
  void note_unresponsive_servers(GroupLayout& now);
  const ServerSets& sets_for(const GroupLayout& now);
  bool may_reduce_voters(const GroupLayout& now) const;
  Task<> rebalance_groups();
  Task<Result<void>> split(Slot at);
  Task<Result<void>> move(GroupMove move, const GroupLayout* planned_from = nullptr);
  Task<Result<void>> check_voters(GroupId group, std::vector<raft::Member> expected);
  Task<Result<void>> send_move(GroupMove move);
  Task<Result<rpc::Reply>> change(rpc::Call call);
  Task<Result<void>> handle_split_request(Request request, Reply& reply);
  Task<Result<void>> handle_move_request(Request request, Reply& reply);
  Task<Result<void>> switch_automatic(Request request, Reply& reply);
  Result<std::optional<Slot>> choose_split(const Request& request) const;
  Result<void> check_version() const;
  std::string names(const std::vector<raft::Member>& members) const;

  Env& env_;
  const GroupOptions options_;
  GroupReplica& root_;
  GroupDirectory& directory_;
  OtherGroups& others_;
  KeyWatch& keys_;
  std::optional<ChosenSets> chosen_;
  Term term_;  // the term in which unresponsive_since_ was collected
  std::map<raft::Member, Instant> unresponsive_since_;
  std::map<GroupId, Instant> moving_until_;  // the deadline of each group's running move()
  Instant splits_until_;
  Instant paused_until_;  // no automatic split or move starts before this time
};

}  // namespace dogfs::nodes
