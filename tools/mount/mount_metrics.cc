#include "tools/mount/mount_metrics.h"

#include <string>
#include <tuple>
#include <utility>

#include "core/base/metrics.h"
#include "core/env/telemetry.h"
#include "nodes/gateway/http/http_exchange.h"
#include "nodes/gateway/http/http_server.h"

namespace dogfs::tool {
namespace {

std::string mount_metrics_text(const FuseDispatcher& shell) {
  Metrics metrics;
  for (const auto& [name, counts] : shell.counts)
    metrics.add("dogfs_mount", counts, metric_label("operation", name));
  const mount::MountCounts now = shell.files.counts();
  metrics.add("dogfs_mount_queries_total", "Queries of the metadata.", now.queries);
  metrics.add("dogfs_mount_leased_directories", "Directories that are served from the cache.",
              now.leased_directories);
  metrics.add("dogfs_mount_lease_renewals_total", "Renewals of those leases in the background.",
              now.lease_renewals);
  metrics.add("dogfs_mount_recalled_leases_total", "Leases that were given up for a writer.",
              now.recalled_leases);
  metrics.add("dogfs_mount_entries_total", "Changes of the metadata, without uploads.",
              now.entries);
  metrics.add("dogfs_mount_commits_total", "Batches of changes that were committed.", now.commits);
  metrics.add("dogfs_mount_failed_commits_total", "Batches that lost written bytes.",
              now.failed_commits);
  metrics.add("dogfs_mount_merges_total", "Log entries that merged small pieces.", now.merges);
  metrics.add("dogfs_mount_merged_bytes_total", "Bytes that were written again to merge them.",
              now.merged_bytes);
  metrics.add("dogfs_mount_lost_claims_total", "Claims on open files that the cluster ended.",
              now.lost_claims);
  metrics.add("dogfs_mount_regained_locks_total", "Locks that were restored under a new claim.",
              now.regained_locks);
  metrics.add("dogfs_mount_lost_locks_total", "Locks that were lost, and fenced their user.",
              now.lost_locks);
  metrics.add("dogfs_mount_invalidations_total", "Files whose cached pages were dropped.",
              now.invalidations);
  metrics.add("dogfs_mount_read_bytes_total", "Bytes given to the kernel.", now.read_bytes);
  metrics.add("dogfs_mount_written_bytes_total", "Bytes taken from the kernel.", now.written_bytes);
  metrics.add("dogfs_mount_dirty_bytes", "Memory of bytes that are not committed.",
              now.dirty_bytes);
  metrics.add("dogfs_mount_open_files", "Files that are open.", now.open_files);
  metrics.add("dogfs_mount_inodes", "Files and directories that the kernel holds.", now.inodes);
  metrics.add("dogfs_mount_restarts_total", "Workers that took over from another.",
              uint64_t{shell.generation});
  if (const Telemetry* telemetry = shell.env.telemetry()) telemetry->describe(metrics);
  return metrics.text();
}

Task<> answer_scrape(FuseDispatcher& shell, nodes::HttpExchange& exchange) {
  const nodes::HttpRequest& request = exchange.request();
  const bool is_scrape = request.method == "GET" && request.path == "/metrics";
  nodes::HttpResponse response{.status = is_scrape ? 200 : 404};
  response.headers.set("Content-Type", "text/plain; version=0.0.4; charset=utf-8");
  std::ignore = co_await exchange.answer(
      std::move(response), is_scrape ? mount_metrics_text(shell) : "try GET /metrics\n");
}

}  // namespace

Task<> serve_mount_metrics(FuseDispatcher& shell, std::unique_ptr<Listener> listener) {
  nodes::HttpServer server(shell.env, {.connections = 16}, [&shell](nodes::HttpExchange& exchange) {
    return answer_scrape(shell, exchange);
  });
  co_await server.serve(std::move(listener));
}

}  // namespace dogfs::tool
