#include "nodes/gateway/path_monitor.h"

#include <algorithm>
#include <utility>

#include "core/rpc/waits.h"
#include "nodes/health/keys/occupants.h"
#include "nodes/health/paths/path_findings.h"
#include "nodes/health/paths/path_probe.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kPathSampleEvery = 5s;  // one echo in this time is below 1 % of 2 Mbit/s
constexpr Duration kRestPerProbedPath = 250ms;
constexpr Duration kServersKnownFor = 60s;
constexpr size_t kRoundsPerOtherServer = 3;

bool leads_to_shards(const DataPath& path) { return path.to_chunk_server && path.heard; }

}  // namespace

Task<> PathMonitor::run() {
  Env& env = parts_.env;
  for (size_t round = 0;; ++round) {
    if (cut_off_ || env.now() >= servers_due_) co_await learn_servers();
    Duration rest = kPathSampleEvery;
    if (!co_await confirm(sample(round))) {
      // Wait until the leader has noticed any stopped servers, before blaming this gateway's
      // network.
      co_await env.sleep(waits::kSuspectAfter + waits::kSearch);
      co_await learn_servers();
      paths_.all = co_await probe_paths(env, parts_.admin, paths_.all);
      if (reaches_no_chunk_server(paths_)) co_await learn_servers();
      rest = std::clamp(std::ssize(paths_.all) * kRestPerProbedPath, rest, kServersKnownFor);
    }
    paths_.all = co_await identify_occupants(env, parts_.admin.probe_connections(), paths_.all);
    publish();
    co_await env.sleep(rest);
  }
}

// If no leader answers, the list of servers stays as it is.
Task<> PathMonitor::learn_servers() {
  const auto status = co_await parts_.client.cluster_status();
  if (!status) co_return;
  const std::vector<DataPath> before = std::exchange(paths_.all, paths_in(status->map));
  for (DataPath& path : paths_.all) {
    const auto known = std::ranges::find(before, path.node, &DataPath::node);
    if (known == before.end() || known->address != path.address) continue;
    if (path.heard && !known->heard && known->state == DataPath::State::kSilent) continue;
    path.state = known->state;
    path.local = known->local;
  }
  const bool stores = std::ranges::any_of(paths_.all, leads_to_shards);
  servers_due_ = parts_.env.now() + (stores ? kServersKnownFor : Duration());
}

std::vector<DataPath> PathMonitor::sample(size_t round) const {
  std::vector<DataPath> chosen;
  const auto choose = [&](size_t turn, auto fits) {
    std::vector<const DataPath*> fitting;
    for (const DataPath& path : paths_.all)
      if (fits(path)) fitting.push_back(&path);
    if (!fitting.empty()) chosen.push_back(*fitting[turn % fitting.size()]);
  };
  choose(round, [](const DataPath& path) { return !path.fails() && leads_to_shards(path); });
  choose(round, [this](const DataPath& path) {
    return path.fails() && (!cut_off_ || leads_to_shards(path));
  });
  if (round % kRoundsPerOtherServer == 1)
    choose(round / kRoundsPerOtherServer,
           [](const DataPath& path) { return !path.fails() && !leads_to_shards(path); });
  return chosen;
}

Task<bool> PathMonitor::confirm(std::vector<DataPath> sample) {
  const auto probed = co_await probe_paths(parts_.env, parts_.admin, std::move(sample));
  for (const DataPath& path : probed) {
    DataPath& known = *std::ranges::find(paths_.all, path.node, &DataPath::node);
    if (path.state != known.state && (path.fails() || known.fails())) co_return false;
    known.state = path.state;
  }
  co_return true;
}

void PathMonitor::publish() {
  GatewayRecords& records = parts_.records;
  records.set_paths(paths_);
  if (reaches_no_chunk_server(paths_) == cut_off_) return;
  cut_off_ = !cut_off_;
  if (cut_off_) {
    parts_.env.log().warning("gateway: reaches no chunk server; run dogfs status on this machine");
    parts_.announcements.announce_isolation(
        [&records](bool withdraw) { records.set_withdrawn(withdraw); });
    return;
  }
  parts_.env.log().info("gateway: is no longer cut off from live chunk servers");
  parts_.announcements.announce_isolation(nullptr);
  records.set_withdrawn(false);
}

}  // namespace dogfs::nodes
