#pragma once
// ClusterView: a local cluster at one moment: the state of its processes, the status of its
// metadata servers, and the leader's view of all servers.

#include <optional>
#include <string>
#include <vector>

#include "core/env/task.h"
#include "nodes/client/client.h"
#include "tools/dogfs/local_cluster/local_cluster.h"

namespace dogfs::tool {

class Output;

struct NodeView {
  LocalNode node;
  std::optional<int> pid;        // set if the server is running
  bool unknown_process = false;  // the server is running, but not under the pid in its pid file
  std::optional<nodes::MetadataServerStatus> metadata;  // set if a metadata server answers
  std::optional<placement::Node> known;         // the server's entry in the cluster map, if any
  std::vector<nodes::FailedDisk> failed_disks;  // chunk servers only
  bool led = false;                             // the cluster had a leader to ask about this server
  std::string complaint;  // the last warning or error in the log of a server that is not live

  std::string role() const;  // "leader", "follower", ..., "chunk"; "" when it is not known
  // "down": no process; "joining": it runs, and the cluster does not know it there yet; of a
  // metadata server "live", "silent" (it does not answer, or hears of no leader), "blank" (it lost
  // its data directory and has no vote) or "removed" (by an operator); of a chunk server what the
  // leader thinks ("live", "suspect", ...), or "unknown" when none leads.
  std::string state() const;
  // Advice for the operator, with the cause from the server's log; empty if the server is live.
  std::string advice() const;
};

struct ClusterView {
  std::vector<NodeView> nodes;
  std::optional<nodes::ClusterStatus> status;  // when there is a leader

  const NodeView* leader() const;
  // Whether every server runs, answers and is known as live or draining.
  bool whole() const;
  // Like whole(), but ignores servers that lost their data directory, which waiting cannot fix.
  bool settled() const;
  // What is missing for whole(): "meta-2 is down, chunk-1 is suspect".
  std::string missing() const;
};

// Collects a view of the cluster. Returns within a few seconds, even if servers hang.
Task<ClusterView> observe(Env& env, nodes::Client& client, LocalCluster cluster);

// A table for a person; with --json a line of type "cluster" and one of type "node" for each
// server, and one of type "gateway" if the cluster has a gateway.
void show(Output& output, const LocalCluster& cluster, const ClusterView& view);

}  // namespace dogfs::tool
