#pragma once
// LinkProbes: the round trip of a chunk server's own links. It is the quickest of the last
// heartbeat and of pings to a few other chunk servers, so it is long only if all paths are: a slow
// leader, a detour or a slow peer does not count. Pings go out only after a long heartbeat. Owned
// by the Heartbeat, which runs run(); one thread.

#include <optional>
#include <vector>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/env/env.h"
#include "core/env/event.h"
#include "core/env/network.h"
#include "core/env/task.h"
#include "core/placement/cluster_map.h"

namespace dogfs {
class Nursery;
}
namespace dogfs::rpc {
class Client;
class Server;
}  // namespace dogfs::rpc

namespace dogfs::nodes {

class LinkProbes {
 public:
  // `map` is the server's copy of the cluster map, and must outlive this object.
  LinkProbes(Env& env, rpc::Client& rpc, const placement::ClusterMap& map, NodeId self)
      : env_(env), rpc_(rpc), map_(map), self_(self), wanted_(env), answered_(env) {}

  // Registers the handlers for ping and echo requests.
  static void register_with(rpc::Server& server);
  // Pings peers after slow heartbeats, until cancelled.
  Task<> run();
  // Records how long a heartbeat took to be answered or to time out.
  void record_heartbeat_latency(Duration time);
  // Returns nothing before the first heartbeat, and while all peers' host names are being resolved.
  std::optional<Duration> round_trip() const;
  // A few chunk servers whose links are not known to be slow.
  std::vector<Address> peers() const;
  // Tests the paths to those peers, and returns the peers that no data can reach.
  Task<std::vector<NodeId>> find_unreached_peers();

 private:
  Task<> ping_peers(Nursery& children);
  Task<> ping(Address peer);
  Task<> probe_path(NodeId peer, Address address, std::vector<NodeId>& unreached);

  Env& env_;
  rpc::Client& rpc_;
  const placement::ClusterMap& map_;
  const NodeId self_;
  Event wanted_;
  Event answered_;  // set when any peer answers in this round
  std::optional<Duration> heartbeat_;
  std::optional<Duration> quickest_peer_;
  Instant peer_answered_;
  bool looks_up_peers_ = false;
};

}  // namespace dogfs::nodes
