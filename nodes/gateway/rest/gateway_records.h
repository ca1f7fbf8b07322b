#pragma once
// GatewayRecords: what a gateway remembers of its requests, for metrics, the console and the audit
// trail. A gateway with several threads has a Gateway node in each, and these share one
// GatewayRecords, whose lock() then excludes the other threads. They also share
// the state of the data paths here, which only the first thread probes.

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/base/metrics.h"
#include "nodes/client/read_counts.h"
#include "nodes/gateway/auth/failed_logins.h"
#include "nodes/gateway/http/http_server.h"
#include "nodes/gateway/rest/audit_trail.h"
#include "nodes/health/paths/data_path.h"

namespace dogfs::nodes {

class GatewayRecords {
 public:
  struct ThreadStats {
    HttpStats http;
    ReadCounts reads;
    LoginCounts failed_logins;
  };

  GatewayRecords() = default;
  virtual ~GatewayRecords() = default;
  GatewayRecords(const GatewayRecords&) = delete;
  GatewayRecords& operator=(const GatewayRecords&) = delete;

  void add(const HttpRequest& request, Duration took, WallTime now);
  // Stores this thread's statistics, replacing its previous report.
  void tell(uint32_t thread, const ThreadStats& figures);

  RequestTotals totals();
  std::vector<AuditTrail::Record> audited(const AuditTrail::Query& query);
  // Adds the metrics, summed over all threads.
  void describe(Metrics& metrics);

  void set_paths(DataPaths paths);
  DataPaths paths();
  // A withdrawn gateway tells load balancers that it is not ready.
  void set_withdrawn(bool withdrawn);
  bool withdrawn();

 protected:
  virtual void lock() {}
  virtual void unlock() {}

 private:
  class Locked;

  std::map<std::string, RequestCounts> answered_;             // keyed by operation name
  std::map<std::pair<std::string, int>, uint64_t> statuses_;  // counts by operation and HTTP status
  RequestTotals totals_;
  AuditTrail audit_;
  std::map<uint32_t, ThreadStats> threads_;
  DataPaths paths_;
  bool withdrawn_ = false;
};

}  // namespace dogfs::nodes
