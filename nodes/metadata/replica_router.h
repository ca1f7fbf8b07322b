#pragma once
// ReplicaRouter: the GroupReplica of each group that this server hosts. It gives each request to
// its group, and exchanges status reports with the root group's leader. Owned by the metadata node;
// one thread.

#include <functional>
#include <map>
#include <memory>

#include "nodes/metadata/group_replica.h"
#include "nodes/metadata/raft/hosted_groups.h"

namespace dogfs::nodes {

class ReplicaRouter {
 public:
  ReplicaRouter(const GroupReplica::Shared& shared, HostedGroups& hosted,
                MetadataState& root_state);
  ~ReplicaRouter();
  ReplicaRouter(const ReplicaRouter&) = delete;
  ReplicaRouter& operator=(const ReplicaRouter&) = delete;

  GroupReplica& root() { return *root_; }
  // The groups that this server leads.
  std::vector<MetadataGroup*> led_groups() const;
  std::vector<GroupReplica*> leading() const;
  // The memory of all hosted rows, as the MemoryGauge counts it.
  uint64_t table_bytes() const;
  // The handler with which the root group's leader answers a server's status report.
  using StatusReportHandler = std::function<proto::GroupNews(const proto::GroupNews&)>;
  void set_status_report_handler(StatusReportHandler answer) {
    status_report_handler_ = std::move(answer);
  }
  // `tell` adds to this server's status report before it is sent, and `hear` sees the reply.
  struct StatusReportHooks {
    std::function<void(proto::GroupNews&)> tell;
    std::function<void(const proto::GroupNews&)> hear;
  };
  void set_status_report_hooks(StatusReportHooks partner) { partner_ = std::move(partner); }

  void register_with(rpc::Server& server);
  // Runs all replicas and sends their status reports, until cancelled.
  Task<> run();
  void describe(Metrics& metrics) const;

 private:
  struct Hosted {
    std::unique_ptr<MetadataGroup> group;  // null for the root group
    std::unique_ptr<GroupReplica> replica;
  };

  GroupReplica& add(RaftHost& host, ReplicatedState& state);
  GroupReplica* find(const std::optional<metadata::Route>& route) const;
  Task<> drive(Nursery& children);
  Task<> exchange_status_reports();
  void hibernate_or_wake(const proto::GroupStatus& status);
  rpc::Reply redirect_to(GroupId group) const;
  void execute(rpc::Call call, rpc::Responder respond);
  void query(rpc::Call call, rpc::Responder respond);
  Task<Result<rpc::Reply>> stale_query(rpc::Call call);
  Task<Result<rpc::Reply>> call_group(rpc::Call call);

  const GroupReplica::Shared shared_;
  HostedGroups& hosted_;
  std::map<GroupId, Hosted> replicas_;
  GroupReplica* root_ = nullptr;
  Nursery* children_ = nullptr;  // set only while run() is active
  StatusReportHandler status_report_handler_;
  StatusReportHooks partner_;
};

}  // namespace dogfs::nodes
