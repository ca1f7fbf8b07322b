#include <algorithm>
#include <vector>

#include "sim/run/runner/drills/disk_copy.h"
#include "sim/run/runner/drills/drill.h"
#include "sim/run/runner/drills/drill_fixture.h"
#include "sim/run/runner/drills/key_steps.h"
#include "sim/world/disk_image.h"

namespace dogfs::sim {
namespace {

using ServersAction = nodes::GroupAdmin::ServersAction;

constexpr int kMaintenanceSteps = 4;
constexpr uint32_t kFirstFiles = 12;
constexpr uint64_t kSmallDiskBytes = 300'000;  // a third of the data on each other server
// A server counts as dead after 15 s. Repairs that are not urgent wait ten minutes longer.
constexpr Duration kUrgentRepairedWithin = 25s;
constexpr Duration kDrainedWithin = 120s;

struct MaintenanceShape {
  ClusterShape cluster;
  bool small_server = false;  // chunk-2 is small and alone in its zone, so every block wants it
};

MaintenanceShape generate_maintenance_shape(Random& random, bool secure) {
  MaintenanceShape shape{.cluster = generate_drill_shape(random, secure),
                         .small_server = random.chance(1, 3)};
  ClusterShape& cluster = shape.cluster;
  if (shape.small_server) {
    cluster.zones = cluster.chunk;
    cluster.chunk += 1;
  } else {
    cluster.chunk += static_cast<uint32_t>(random.below(3));
    cluster.disks = random.chance(3, 4) ? 2 : 1;
  }
  return shape;
}

class MaintenanceDrill {
 public:
  MaintenanceDrill(uint64_t seed, bool secure, const RunOptions& options)
      : random_(Random(seed).fork("maintenance drill")),
        shape_(generate_maintenance_shape(random_, secure)),
        stage_(seed, shape_.cluster, true, options),
        servers_(stage_.cluster().chunk()) {}

  RunResult run() {
    if (shape_.small_server) {
      small_ = servers_.at(1);
      small_->disk_image().set_capacity(kSmallDiskBytes);
    }
    stage_.cluster().start();
    stage_.world().run_for(5s);  // until all servers have joined
    bool goes_on = stage_.await_whole() && stage_.store(kFirstFiles, false) &&
                   start_with_keyless_disk(stage_, *servers_.front());
    for (int i = 0; goes_on && i < kMaintenanceSteps; ++i)
      goes_on = stage_.store(1, true) && stage_.await_whole() && step() && stage_.await_whole() &&
                stage_.read_everything();
    if (goes_on && revoke_by_plan(stage_, stage_.cluster().metadata(), random_))
      revoke_by_plan(stage_, servers_, random_);
    return stage_.result();
  }

 private:
  bool step() {
    switch (random_.below(4)) {
      case 0: return stop_servers();
      case 1: return drain(any_server());
      default: return replace_disk(any_server());
    }
  }

  Host& any_server() { return *servers_.at(random_.below(servers_.size())); }
  NodeId node_of(const Host& host) { return stage_.state().cluster_map().find(host.name())->id; }

  bool replace_disk(Host& host) {
    const auto directories = stage_.cluster().data_directories();
    const auto key = key_in_use(host);
    host.power_off();
    DiskCopy others(host.disk_image());
    if (directories.size() > 1) {
      others.forget(directories.at(random_.below(directories.size())));
      others.restore_to(host);
    } else {
      host.lose_disk();
    }
    host.boot();
    ++stage_.tally()["drill_disks_replaced"];
    // Polls the status before awaiting the old key's end, to catch a premature report of health.
    return directories.size() == 1 || !key ||
           (stage_.await_whole() && await_end_of_key(stage_, key));
  }

  // Stops servers one after the other, for as long as ok-to-stop allows.
  bool stop_servers() {
    std::vector<Host*> stopped;
    for (int asked = 0; asked < 4; ++asked) {
      Host& host = any_server();
      bool yes = false;
      if (!host.up()) continue;
      if (!stage_.perform("asks whether " + host.name() + " may stop", [&](OperatorClients desk) {
            return ask_to_stop(desk, host.name(), yes);
          }))
        return false;
      if (!yes) continue;
      stage_.status().stopped_servers().insert(node_of(host));
      host.power_off();
      stopped.push_back(&host);
      stage_.world().run_for(std::chrono::milliseconds(random_.below(3000)));
    }
    if (stopped.empty()) return true;
    stage_.tally()["drill_servers_stopped"] += stopped.size();
    stage_.world().run_for(kUrgentRepairedWithin);
    check_urgent_repairs();
    if (!stage_.read_everything()) return false;
    stage_.status().stopped_servers().clear();
    for (Host* host : stopped) host->boot();
    return true;
  }

  Task<> ask_to_stop(OperatorClients desk, std::string server, bool& yes) {
    std::vector<std::string> servers{std::move(server)};
    yes = co_await stage_.status().may_stop(desk, std::move(servers));
  }

  void check_urgent_repairs() {
    std::set<NodeId> spare;
    for (const Host* host : servers_)
      if (host->up() && host != small_) spare.insert(node_of(*host));
    const StoredShards now = stage_.status().holdings();
    check_urgent_repaired(held_throughout(now, now, stage_.status().stopped_servers()), spare,
                          stage_.violations());
  }

  // Removes the server as soon as the drain reports it empty.
  bool drain(Host& host) {
    bool empty = false;
    if (!stage_.perform("drains " + host.name(), [&](OperatorClients desk) {
          return drain_by_plan(desk, host.name(), empty);
        }))
      return false;
    if (!empty) return true;
    check_called_empty(stage_.status().holdings(), node_of(host), stage_.violations());
    host.lose_disk();
    std::erase(servers_, &host);
    ++stage_.tally()["drill_servers_removed"];
    return stage_.perform("removes " + host.name(),
                          [&](OperatorClients desk) { return remove(desk, host.name()); });
  }

  Task<> drain_by_plan(OperatorClients desk, std::string server, bool& empty) {
    const std::vector<std::string> servers{server};
    auto view = co_await desk.admin.change_servers(servers, ServersAction::kTell);
    if (!view || !view->obstacle.empty()) {
      ++stage_.tally()["drill_drains_refused"];
      co_return;
    }
    const Instant deadline = desk.env.now() + kDrainedWithin;
    view = co_await desk.admin.change_servers(servers, ServersAction::kEmpty);
    while (view && !empty && desk.env.now() < deadline) {
      co_await desk.env.sleep(1s);
      view = co_await desk.admin.change_servers(servers, ServersAction::kTell);
      empty = view && view->shards() == 0;
    }
    if (!empty)
      stage_.violations().add(Oracle::kStatus,
                              "the plan called the drain of {} possible, and it does not end: {}",
                              server, view ? view->obstacle : view.error().message);
  }

  Task<> remove(OperatorClients desk, std::string server) {
    co_await desk.env.sleep(3s);  // until the leader notices that the server is down
    const std::vector<std::string> servers{server};
    const auto removed = co_await desk.admin.change_servers(servers, ServersAction::kRemove);
    if (!removed)
      stage_.violations().add(Oracle::kStatus, "{} was called empty, and cannot be removed: {}",
                              server, removed.error());
  }

  Random random_;
  const MaintenanceShape shape_;
  DrillFixture stage_;
  std::vector<Host*> servers_;  // the servers that were not removed
  Host* small_ = nullptr;
};

}  // namespace

RunResult run_maintenance_drill(uint64_t seed, bool secure, const RunOptions& options) {
  return MaintenanceDrill(seed, secure, options).run();
}

}  // namespace dogfs::sim
