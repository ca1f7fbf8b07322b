#include "nodes/gateway/rest/gateway_records.h"

namespace dogfs::nodes {

class GatewayRecords::Locked {
 public:
  explicit Locked(GatewayRecords& records) : records_(records) { records_.lock(); }
  ~Locked() { records_.unlock(); }
  Locked(const Locked&) = delete;
  Locked& operator=(const Locked&) = delete;

 private:
  GatewayRecords& records_;
};

void GatewayRecords::add(const HttpRequest& request, Duration took, WallTime now) {
  const RequestNote& note = *request.note;
  const bool failed = note.status >= 500 && note.status != 501;
  const Locked locked(*this);
  answered_[note.operation].add(took, failed);
  ++statuses_[{note.operation, note.status}];
  if (!note.path.empty())
    totals_ = {totals_.requests + 1, totals_.errors + (failed ? 1 : 0), totals_.took + took};
  audit_.add(request, now);
}

void GatewayRecords::tell(uint32_t thread, const ThreadStats& figures) {
  const Locked locked(*this);
  threads_[thread] = figures;
}

RequestTotals GatewayRecords::totals() {
  const Locked locked(*this);
  return totals_;
}

std::vector<AuditTrail::Record> GatewayRecords::audited(const AuditTrail::Query& query) {
  const Locked locked(*this);
  return audit_.find(query);
}

void GatewayRecords::set_paths(DataPaths paths) {
  const Locked locked(*this);
  paths_ = std::move(paths);
}

DataPaths GatewayRecords::paths() {
  const Locked locked(*this);
  return paths_;
}

void GatewayRecords::set_withdrawn(bool withdrawn) {
  const Locked locked(*this);
  withdrawn_ = withdrawn;
}

bool GatewayRecords::withdrawn() {
  const Locked locked(*this);
  return withdrawn_;
}

void GatewayRecords::describe(Metrics& metrics) {
  const Locked locked(*this);
  const auto add_sum = [&](std::string_view name, std::string_view help, auto figure,
                           std::string_view labels = {}) {
    uint64_t sum = 0;
    for (const auto& [thread, figures] : threads_) sum += figure(figures);
    metrics.add(name, help, sum, labels);
  };
  add_sum("dogfs_http_connections", "Open connections.",
          [](const auto& of) { return of.http.connections; });
  add_sum("dogfs_http_received_bytes_total", "Bytes of bodies of requests.",
          [](const auto& of) { return of.http.totals.received_bytes; });
  add_sum("dogfs_http_sent_bytes_total", "Bytes of bodies of answers.",
          [](const auto& of) { return of.http.totals.sent_bytes; });
  add_sum("dogfs_http_evicted_total", "Connections that were closed to make room.",
          [](const auto& of) { return of.http.totals.evicted; });
  add_sum("dogfs_http_reserved_bytes", "Memory that requests have reserved.",
          [](const auto& of) { return of.http.reserved_bytes; });
  add_sum("dogfs_http_queued_requests", "Requests that wait for memory.",
          [](const auto& of) { return of.http.queued_requests; });
  add_sum("dogfs_http_cache_bytes", "Bytes of objects in the cache.",
          [](const auto& of) { return of.reads.cached_bytes; });
  add_sum("dogfs_http_cache_hit_bytes_total", "Bytes that the cache kept from an earlier request.",
          [](const auto& of) { return of.reads.repeated_bytes; });
  add_sum("dogfs_http_readahead_bytes_total", "Bytes that were fetched before their request came.",
          [](const auto& of) { return of.reads.ahead_bytes; });
  for (size_t way = 0; way < kLoginMethodNames.size(); ++way)
    add_sum(
        "dogfs_http_failed_logins_total", "Requests with wrong credentials.",
        [way](const auto& of) { return of.failed_logins.at(way); },
        metric_label("way", kLoginMethodNames.at(way)));
  for (const auto& [operation, counts] : answered_)
    metrics.add("dogfs_http", counts, metric_label("operation", operation));
  for (const auto& [of, count] : statuses_)
    metrics.add("dogfs_http_responses_total", "Answers by their status.", count,
                metric_label("operation", of.first) + ',' +
                    metric_label("code", std::to_string(of.second)));
}

}  // namespace dogfs::nodes
