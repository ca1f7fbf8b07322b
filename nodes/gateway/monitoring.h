#pragma once
// Monitoring: what a gateway tells those who watch, below /-/, which is no name of a bucket:
// probes for load balancers, and the metrics of itself, of the cluster and of each server. It also
// records every request: in metrics, in the log, and changes in the audit log. Owned by the
// gateway; its parts outlive it.

#include "nodes/client/group_admin.h"
#include "nodes/gateway/auth/access.h"
#include "nodes/gateway/http/http_server.h"

namespace dogfs::nodes {

class Monitoring {
 public:
  struct Parts {
    Env& env;
    Client& client;
    GroupAdmin& admin;
    Access& access;
    const HttpServer& server;
  };
  explicit Monitoring(const Parts& parts) : parts_(parts) {}

  static bool serves(std::string_view path);
  Task<> serve(HttpExchange& exchange);
  void record(const HttpRequest& request, Duration took);

  const RequestTotals& totals() const { return totals_; }

  // Nobody knows where gateways are, so they send their log to a metadata server. For ever.
  Task<> forward_log(std::string name, std::vector<Address> servers);

 private:
  Task<Result<std::string>> answer_to(HttpExchange& exchange);
  Task<Result<ClusterStatus>> status();
  Task<Result<void>> check_writable();
  Task<Result<void>> authorize(HttpExchange& exchange);
  Task<Result<std::string>> targets(std::string host);
  Task<Result<std::string>> metrics_of(std::string server);
  Task<Result<std::string>> cluster_metrics();
  std::string own_metrics() const;

  const Parts parts_;
  std::map<std::string, RequestCounts> answered_;             // by operation
  std::map<std::pair<std::string, int>, uint64_t> statuses_;  // likewise
  RequestTotals totals_;
  // As it was last: servers are watched most of all when there is no leader.
  placement::ClusterMap map_;
  Instant map_due_{};
  // Who was let in, for the same reason: digests of their hosts and keys.
  std::set<std::string> watchers_;
};

}  // namespace dogfs::nodes
