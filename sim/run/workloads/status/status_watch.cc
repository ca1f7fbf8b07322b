#include "sim/run/workloads/status/status_watch.h"

#include <algorithm>
#include <array>
#include <utility>

#include "core/env/nursery.h"
#include "sim/run/cluster/cluster.h"
#include "sim/run/cluster/image_disk.h"
#include "sim/run/faults/random_faults.h"
#include "sim/run/workloads/workload.h"

namespace dogfs::sim {
namespace {

// The time within which the leader has seen every block. In a run it scans them every five seconds.
constexpr Duration kScannedWithin = 12s;

bool bears_on_shards(const nodes::Finding& finding) {
  constexpr std::array<std::string_view, 18> kOthers = {
      "CLOCK_SKEW",           "METADATA_SILENT",   "METADATA_NO_MARGIN", "METADATA_DISK_FULL",
      "DISK_FAILING",         "DISK_FULL",         "SPACE_LOW",          "NO_ROOM_FOR_PUTS",
      "TOO_FEW_ZONES",        "BLOCKS_NOT_SPREAD", "GROUP_MOVING",       "GROUP_NOT_SPREAD",
      "SERVER_SLOW",          "DISK_SLOW",         "SERVER_LOCKED_OUT",  "WRONG_SERVER",
      "CAPABILITIES_REFUSED", "LEADER_CANNOT_SIGN"};
  return std::ranges::count(kOthers, finding.code) == 0 && finding.code != "STAND_INS" &&
         finding.code != "CONVERTING" && finding.code != "GATEWAY_CUT_OFF" &&
         finding.code != "CLOCK_IN_DOUBT" && finding.code != "SNAPSHOTS_PILE_UP" &&
         finding.code != "WEBHOOK_LAGS" && finding.code != "SERVERS_CUT_APART" &&
         !finding.code.starts_with("MASTER_KEY_");
}

class Inspector final : public WorkloadRun {
 public:
  explicit Inspector(const RunContext& run)
      : run_(run),
        status_(
            run.simulation->cluster, [&run]() -> auto& { return run.simulation->census.state(); },
            run.violations) {}

  void faults_begin() override {
    boot_operator(run_.machines, "inspector", [this](OperatorClients clients) {
      return status_.polling_loop(clients, run_.scenario.status_every);
    });
  }
  void count(Tally& tally) const override { status_.count(tally); }

 private:
  const RunContext& run_;
  StatusWatch status_;
};

}  // namespace

StatusWatch::StatusWatch(const Cluster& cluster, State state, Violations& violations)
    : cluster_(cluster), state_(std::move(state)), violations_(violations) {
  for (Host* host : cluster.chunk()) {
    owned_disks_.push_back(std::make_unique<ImageDisk>(
        host->name(), host->disk_image(), cluster.data_directories(), &host->disk_model()));
    disks_.push_back(owned_disks_.back().get());
  }
}

StatusWatch::~StatusWatch() = default;

StoredShards StatusWatch::holdings() const { return scan_stored_shards(state_(), disks_); }

Task<bool> StatusWatch::reports_full_redundancy(OperatorClients clients) {
  const StoredShards before = holdings();
  const auto health = co_await nodes::examine_health(clients.env, clients.client, clients.admin);
  last_said_ = health ? "" : health.error().message;
  if (!health) co_return false;
  for (const nodes::Finding& finding : health->findings)
    last_said_ += fmt::format("{}: {}. ", finding.code, finding.what);
  if (std::ranges::any_of(health->findings, bears_on_shards)) {
    ++counts_["status_not_whole"];
    co_return false;
  }
  ++counts_["status_whole"];
  check_reported_redundancy(held_throughout(before, holdings(), away_), violations_);
  check_spread(*health);
  co_return true;
}

// The leader sees a new block only in its next scan, so only older blocks are checked.
void StatusWatch::check_spread(const nodes::Health& health) {
  const Instant now = cluster_.chunk().front()->world().now();  // the processes' own clocks differ
  if (now - earlier_at_ < kScannedWithin) return;
  const StoredShards earlier = std::exchange(earlier_, holdings());
  earlier_at_ = now;
  const bool warned = std::ranges::any_of(health.findings, [](const nodes::Finding& finding) {
    return finding.code == "TOO_FEW_ZONES" || finding.code == "BLOCKS_NOT_SPREAD";
  });
  if (!warned)
    check_called_spread(held_throughout(earlier, earlier_, {}), state_().cluster_map(),
                        violations_);
}

Task<bool> StatusWatch::may_stop(OperatorClients clients, std::vector<std::string> servers) {
  const StoredShards before = holdings();
  const auto outlook =
      co_await nodes::examine_stop(clients.env, clients.client, clients.admin, std::move(servers));
  const bool yes = outlook && outlook->view.may_stop();
  ++counts_[yes ? "stops_allowed" : "stops_refused"];
  if (!yes) co_return false;
  std::set<NodeId> stopping;
  for (const auto& server : outlook->view.servers) stopping.insert(server.node);
  check_may_stop(held_throughout(before, holdings(), away_), stopping, violations_);
  co_return true;
}

Task<> StatusWatch::polling_loop(OperatorClients clients, Duration pause) {
  Random& random = clients.env.random();
  for (;;) {
    co_await clients.env.sleep(
        Duration(static_cast<int64_t>(random.below(2 * static_cast<uint64_t>(pause.count())))));
    if (random.chance(2, 3)) {
      co_await reports_full_redundancy(clients);
      continue;
    }
    std::vector<std::string> servers;
    for (uint64_t i = random.between(1, 3); i > 0; --i)
      servers.push_back(cluster_.chunk()[random.below(cluster_.chunk().size())]->name());
    co_await may_stop(clients, std::move(servers));
  }
}

void StatusWatch::count(Tally& tally) const {
  for (const auto& [name, count] : counts_) tally[name] += count;
}

WorkloadKind status_workload() {
  return {.name = "the inspections",
          .is_in = [](const Scenario& scenario) { return scenario.status_every > 0s; },
          .make = make_workload<Inspector>,
          .draw =
              [](Random random, Scenario& scenario) {
                scenario.status_every = generate_duration(random, 300ms, 2s);
              },
          .weight = 8,
          .floors = {{"status_whole", 195, 5},
                     {"status_not_whole", 305, 3},
                     {"stops_allowed", 178},
                     {"stops_refused", 182}}};
}

}  // namespace dogfs::sim
