#pragma once
// FirstContact: how a caller that knows only addresses finds its cluster and the leader. It
// connects to all servers at once, and their handshakes are the votes of cluster_vote.h. The first
// request then takes one of these connections. Owned by MetadataCalls; one thread; any number of
// callers at a time, which share the connections. The rpc client outlives it.

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "core/base/error.h"
#include "core/env/env.h"
#include "core/rpc/client.h"
#include "core/rpc/pending_call.h"
#include "nodes/transport/members/known_members.h"
#include "nodes/transport/relay/transit_time.h"

namespace dogfs::nodes {

class FirstContact {
 public:
  FirstContact(Env& env, rpc::Client& rpc, KnownMembers& known)
      : env_(env), rpc_(rpc), known_(known) {}

  bool is_needed() const;
  // Settles the cluster of the rpc client, unless no server names one. Returns the server to ask
  // first: the leader, if that has answered. `limit` is an idle timeout. Errors of
  // plurality_cluster_id.
  Task<Result<std::optional<Address>>> make(Duration limit, TransitTime& transit);
  // Learns the members from the servers that have answered by now.
  void collect();

 private:
  struct Count;
  void greet(const Address& server);
  Count count(const std::vector<Address>& servers) const;
  Task<Count> poll(std::vector<Address> servers, Duration limit, TransitTime& transit);

  Env& env_;
  rpc::Client& rpc_;
  KnownMembers& known_;
  std::map<Address, std::unique_ptr<rpc::PendingCall>> questions_;
};

}  // namespace dogfs::nodes
