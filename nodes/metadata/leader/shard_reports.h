#pragma once
// ShardReports: when each chunk server last reported all its shards, and how far the report
// differed from the rows. A server is asked again after some hours, or at an operator's request.
// This state is not replicated. Owned by the GroupReplica; one thread.

#include <map>
#include <optional>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/env/env.h"

namespace dogfs::nodes {

class ShardReports {
 public:
  struct ReportedState {
    uint64_t reports = 0;  // the number of complete shard reports
    uint64_t missing = 0;  // missing shards in the last complete report
    uint64_t unknown = 0;
  };

  ShardReports(Env& env, Duration every) : env_(env), every_(every) {}

  // Records one page of a chunk server's shard report. `last` marks the final page.
  void add(NodeId node, uint64_t report, uint64_t missing, uint64_t unknown, bool last);
  // Records the totals of a shard report that the server sent directly to the groups' leaders.
  void add_whole(NodeId node, uint64_t missing, uint64_t unknown);
  void request_report(NodeId node) { servers_[node].wanted = true; }
  // Whether this server should begin a report now; true once for each request. Without `periodic`,
  // only request_report() makes a request.
  bool take_report_request(NodeId node, bool periodic = true);
  bool any_wanted() const;
  bool is_wanted(NodeId node) const {
    const auto known = servers_.find(node);
    return known != servers_.end() && known->second.wanted;
  }
  ReportedState told(NodeId node) const;
  // Whether the server knows of losses, or may find some, that are not recorded yet. A server is
  // unchecked until a heartbeat says otherwise.
  void set_unchecked(NodeId node, bool unchecked) { servers_[node].unchecked = unchecked; }
  bool unchecked(NodeId node) const {
    const auto known = servers_.find(node);
    return known == servers_.end() || known->second.unchecked;
  }

 private:
  struct Server {
    ReportedState told;
    uint64_t report = 0;  // the id of the report that is arriving
    ReportedState under_way;
    bool wanted = false;
    bool unchecked = true;
    // When the last report began, or this leader first heard the server.
    std::optional<Instant> since;
  };

  Env& env_;
  const Duration every_;
  std::map<NodeId, Server> servers_;
};

}  // namespace dogfs::nodes
