#pragma once
// RelayService: helps callers that get no answer from another metadata server. It tells them who
// leads now, or that it reaches that server, and then passes their requests on
// (nodes/transport/relay/README.md). Owned by the metadata node, which runs run(); one thread.
//
// It also tells callers who the members are (nodes/transport/members/README.md).
//
// It calls only metadata servers of its cluster, over connections of its own, so that relayed
// requests never delay Raft's messages.

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "core/base/metrics.h"
#include "core/rpc/client.h"
#include "core/rpc/server.h"
#include "nodes/metadata/partition/group_directory.h"
#include "nodes/metadata/raft/raft_server.h"
#include "nodes/transport/relay/reachability_probe.h"

namespace dogfs::proto {
class FindLeaderReply;
class FindLeaderRequest;
}  // namespace dogfs::proto

namespace dogfs::nodes {

class RelayService {
 public:
  // `relayed` may be empty. It is called for each request that the target has answered.
  // `pinged` is called for each ping, which callers send only to a server that is silent or slow.
  RelayService(Env& env, RaftServer& raft, const GroupDirectory& directory,
               std::function<void()> relayed, std::function<void()> pinged);

  void register_with(rpc::Server& server);
  // Drives the relay's connections until cancelled.
  Task<> run() { return client_.run(); }
  void describe(Metrics& metrics) const;

 private:
  Task<Result<rpc::Reply>> relay(rpc::Call call);
  Task<Result<rpc::Reply>> find_leader(rpc::Call call);
  // Answers a search for the leader from this server's own knowledge, without asking other servers.
  proto::FindLeaderReply locally_known_state(const proto::FindLeaderRequest& request) const;
  Task<> inquire(ReachabilityProbe::Subject subject, bool may_pass_on,
                 proto::FindLeaderReply& reply);
  Task<> wake_at_new_leaders(RaftHost& host);
  bool is_metadata_server(const Address& address) const;
  // Null unless this server is a member of the group.
  RaftHost* member_of(std::optional<GroupId> group) const;
  std::optional<Address> leader_of(std::optional<GroupId> group) const;

  Env& env_;
  RaftServer& raft_;
  const GroupDirectory& directory_;
  const std::function<void()> on_relayed_;
  const std::function<void()> on_pinged_;
  rpc::Client client_;
  ReachabilityProbes inquiries_;
  uint64_t relayed_ = 0;
};

}  // namespace dogfs::nodes
