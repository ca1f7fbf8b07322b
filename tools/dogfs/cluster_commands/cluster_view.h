#pragma once
// ClusterView: a local cluster at one moment: what its processes do, what its metadata servers say
// of themselves, and what the leader knows of all.

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/env/task.h"
#include "nodes/client/client.h"
#include "tools/dogfs/local_cluster/local_cluster.h"

namespace dogfs::tool {

class Output;

struct NodeView {
  LocalNode node;
  std::optional<int> pid;                               // when it runs
  bool unknown_process = false;                         // it runs, and its pid file does not know
  std::optional<nodes::MetadataServerStatus> metadata;  // when it answers
  std::optional<placement::Node> known;                 // the cluster map's row
  std::vector<nodes::FailedDisk> failed_disks;          // of a chunk server
  bool led = false;                                     // a leader was asked
  std::string complaint;                    // the last one in its log, unless it is live
  bool paused = false;                      // by `dogfs cluster pause`
  std::set<std::string> cut_off_from = {};  // by `dogfs cluster partition`

  std::string role() const;  // "leader", "follower", ..., "chunk"; "" when it is not known
  // "down": no process; "paused"; "joining": it runs, and the cluster does not know it there yet;
  // of a metadata server "live", "silent" (it does not answer, or hears of no leader), "blank" (it
  // lost its data directory and has no vote), "damaged" (it has set its log aside) or "removed" (by
  // an operator); of a chunk server what the leader thinks ("live", "suspect", ...), or "unknown"
  // when none leads.
  std::string state() const;
  // What to do about it, and why it is so as far as its log tells; empty when it is live.
  std::string advice() const;
};

struct ClusterView {
  std::vector<NodeView> nodes;
  std::optional<nodes::ClusterStatus> status;  // when there is a leader

  const NodeView* leader() const;
  // Every server runs, answers and is known as live or draining.
  bool whole() const;
  // The same but for what no waiting mends: blank and damaged servers.
  bool settled() const;
  // What is missing for whole(): "meta-2 is down, chunk-1 is suspect".
  std::string missing() const;
};

// Within some seconds, whatever the cluster does.
Task<ClusterView> observe(Env& env, nodes::Client& client, LocalCluster cluster);

// One line on what a command has done to a server.
void report_step(Output& output, std::string_view name, const std::string& done);

// A table for a person; with --json a line of type "cluster" and one of type "node" for each
// server, and one of type "gateway" if the cluster has a gateway.
void show(Output& output, const LocalCluster& cluster, const ClusterView& view);

}  // namespace dogfs::tool
