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
        fixture_(seed, shape_.cluster, options),
        servers_(fixture_.cluster().chunk()) {}

  RunResult run() {
    if (shape_.small_server) {
      small_ = servers_.at(1);
      small_->disk_image().set_capacity(kSmallDiskBytes);
    }
    fixture_.cluster().start();
    fixture_.world().run_for(5s);  // until all servers have joined
    bool goes_on = fixture_.await_whole() && fixture_.store(kFirstFiles, false) &&
                   start_with_keyless_disk(fixture_, *servers_.front());
    for (int i = 0; goes_on && i < kMaintenanceSteps; ++i)
      goes_on = fixture_.store(1, true) && fixture_.await_whole() && step() &&
                fixture_.await_whole() && fixture_.read_everything();
    for (const auto& [figure, kind] : {std::pair("drill_disks_replaced", OperatorStep::kNewDisk),
                                       std::pair("drill_servers_removed", OperatorStep::kDrain)})
      goes_on = goes_on && (!fixture_.tally().contains(figure) || fixture_.admits_after(kind));
    if (goes_on && revoke_by_plan(fixture_, fixture_.cluster().metadata(), random_))
      revoke_by_plan(fixture_, servers_, random_);
    return fixture_.result();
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
  NodeId node_of(const Host& host) { return fixture_.state().cluster_map().find(host.name())->id; }

  bool replace_disk(Host& host) {
    const auto directories = fixture_.cluster().data_directories();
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
    ++fixture_.tally()["drill_disks_replaced"];
    // Polls the status before awaiting the old key's end, to catch a premature report of health.
    return directories.size() == 1 || !key ||
           (fixture_.await_whole() && await_end_of_key(fixture_, key));
  }

  // Stops servers one after the other, for as long as ok-to-stop allows.
  bool stop_servers() {
    std::vector<Host*> stopped;
    for (int asked = 0; asked < 4; ++asked) {
      Host& host = any_server();
      bool yes = false;
      if (!host.up()) continue;
      if (!fixture_.perform(
              "asks whether " + host.name() + " may stop",
              [&](OperatorClients clients) { return ask_to_stop(clients, host.name(), yes); }))
        return false;
      if (!yes) continue;
      fixture_.status().stopped_servers().insert(node_of(host));
      host.power_off();
      stopped.push_back(&host);
      fixture_.world().run_for(std::chrono::milliseconds(random_.below(3000)));
    }
    if (stopped.empty()) return true;
    fixture_.tally()["drill_servers_stopped"] += stopped.size();
    fixture_.world().run_for(kUrgentRepairedWithin);
    check_urgent_repairs();
    if (!fixture_.read_everything()) return false;
    fixture_.status().stopped_servers().clear();
    for (Host* host : stopped) host->boot();
    return true;
  }

  Task<> ask_to_stop(OperatorClients clients, std::string server, bool& yes) {
    std::vector<std::string> servers{std::move(server)};
    yes = co_await fixture_.status().may_stop(clients, std::move(servers));
  }

  void check_urgent_repairs() {
    std::set<NodeId> spare;
    for (const Host* host : servers_)
      if (host->up() && host != small_) spare.insert(node_of(*host));
    const StoredShards now = fixture_.status().holdings();
    check_urgent_repaired(held_throughout(now, now, fixture_.status().stopped_servers()), spare,
                          fixture_.violations());
  }

  // Removes the server as soon as the drain reports it empty.
  bool drain(Host& host) {
    bool empty = false;
    if (!fixture_.perform("drains " + host.name(), [&](OperatorClients clients) {
          return drain_by_plan(clients, host.name(), empty);
        }))
      return false;
    if (!empty) return true;
    check_called_empty(fixture_.status().holdings(), node_of(host), fixture_.violations());
    host.lose_disk();
    std::erase(servers_, &host);
    ++fixture_.tally()["drill_servers_removed"];
    return fixture_.perform("removes " + host.name(),
                            [&](OperatorClients clients) { return remove(clients, host.name()); });
  }

  Task<> drain_by_plan(OperatorClients clients, std::string server, bool& empty) {
    const std::vector<std::string> servers{server};
    auto view = co_await clients.admin.change_servers(servers, ServersAction::kTell);
    if (!view || !view->obstacle.empty()) {
      ++fixture_.tally()["drill_drains_refused"];
      co_return;
    }
    const Instant deadline = clients.env.now() + kDrainedWithin;
    view = co_await clients.admin.change_servers(servers, ServersAction::kEmpty);
    while (view && !empty && clients.env.now() < deadline) {
      co_await clients.env.sleep(1s);
      view = co_await clients.admin.change_servers(servers, ServersAction::kTell);
      empty = view && view->shards() == 0;
    }
    if (!empty)
      fixture_.violations().add(Oracle::kStatus,
                                "the plan called the drain of {} possible, and it does not end: {}",
                                server, view ? view->obstacle : view.error().message);
  }

  Task<> remove(OperatorClients clients, std::string server) {
    co_await clients.env.sleep(3s);  // until the leader notices that the server is down
    const std::vector<std::string> servers{server};
    const auto removed = co_await clients.admin.change_servers(servers, ServersAction::kRemove);
    if (!removed)
      fixture_.violations().add(Oracle::kStatus, "{} was called empty, and cannot be removed: {}",
                                server, removed.error());
  }

  Random random_;
  const MaintenanceShape shape_;
  DrillFixture fixture_;
  std::vector<Host*> servers_;  // the servers that were not removed
  Host* small_ = nullptr;
};

}  // namespace

RunResult run_maintenance_drill(uint64_t seed, bool secure, const RunOptions& options) {
  return MaintenanceDrill(seed, secure, options).run();
}

}  // namespace dogfs::sim
