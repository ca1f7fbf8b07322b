#include "nodes/metadata/leader/shard_reports.h"

#include <algorithm>
#include <utility>

namespace dogfs::nodes {

void ShardReports::add(NodeId node, uint64_t report, uint64_t missing, uint64_t unknown,
                       bool last) {
  Server& server = servers_[node];
  if (std::exchange(server.report, report) != report) {
    server.under_way = {};
    server.since = env_.now();
  }
  server.under_way.missing += missing;
  server.under_way.unknown += unknown;
  if (!last) return;
  server.told = {.reports = server.told.reports + 1,
                 .missing = server.under_way.missing,
                 .unknown = server.under_way.unknown};
}

void ShardReports::add_whole(NodeId node, uint64_t missing, uint64_t unknown) {
  Server& server = servers_[node];
  server.since = env_.now();
  server.told = {.reports = server.told.reports + 1, .missing = missing, .unknown = unknown};
}

bool ShardReports::any_wanted() const {
  return std::ranges::any_of(servers_, [](const auto& server) { return server.second.wanted; });
}

bool ShardReports::take_report_request(NodeId node, bool periodic) {
  Server& server = servers_[node];
  if (!server.since) server.since = env_.now();
  const bool due = periodic && env_.now() - *server.since >= every_;
  if (due) server.since = env_.now();
  return std::exchange(server.wanted, false) || due;
}

ShardReports::ReportedState ShardReports::told(NodeId node) const {
  const auto known = servers_.find(node);
  return known == servers_.end() ? ReportedState() : known->second.told;
}

}  // namespace dogfs::nodes
