// The workload of the two operators who move metadata servers in and out of their group, and drain
// chunk servers. When the faults end, they bring every server back.

#include <string>
#include <utility>
#include <vector>

#include "core/env/nursery.h"
#include "sim/run/cluster/operator_clients.h"
#include "sim/run/workloads/operators/group_operator.h"
#include "sim/run/workloads/operators/server_operator.h"
#include "sim/run/workloads/workload.h"

namespace dogfs::sim {
namespace {

class ServerOperators final : public WorkloadRun {
 public:
  explicit ServerOperators(const RunContext& run) : run_(run), cluster_(run.simulation->cluster) {}

  void start() override {
    boot_operator(cluster_, "server-operator",
                  [this](OperatorClients clients) { return work(clients); });
  }
  void faults_end() override { bringing_back_ = true; }
  std::optional<Violation> unsettled() const override {
    if (brought_back_) return std::nullopt;
    return Violation{Oracle::kLiveness, "waited in vain until all servers are members and serve"};
  }
  void count(Tally& tally) const override {
    tally["transfers"] = of_group_.transfers;
    tally["members_added"] = of_group_.additions;
    tally["members_removed"] = of_group_.removals;
    tally["members_replaced"] = of_group_.replacements;
    tally["operator_refused"] = of_group_.refused;
    tally["operator_unknown"] = of_group_.unknown;
    tally["drains"] = of_drains_.drains;
    tally["disk_drains"] = of_drains_.disk_drains;
    tally["drains_cancelled"] = of_drains_.cancelled;
    tally["servers_emptied"] = of_drains_.emptied;
  }

 private:
  Task<> work(OperatorClients clients) {
    co_await nursery(clients.env, [&](Nursery& children) {
      if (run_.scenario.operator_every > 0s) children.spawn(move_members(clients));
      if (run_.scenario.drain_every > 0s) children.spawn(drain(clients));
      return children.join();
    });
    brought_back_ = true;
  }

  Task<> move_members(OperatorClients clients) {
    std::vector<GroupOperator::Server> servers;
    for (Host* host : cluster_.metadata())
      servers.push_back({host->name(), cluster_.address_of(*host)});
    GroupOperator person(
        clients.env, clients.admin, std::move(servers), of_group_,
        [this] { run_.simulation->injector.note_by_hand(); }, &run_.errors);
    person.on_removal([this](const std::string& name) { cluster_.keyring().expose(name); });
    person.on_step([this](OperatorStep step) { cluster_.note_step(step); });
    co_await person.work(run_.scenario.operator_every, &bringing_back_,
                         run_.scenario.expect.heals_within);
    std::vector<std::string> names;
    for (Host* host : cluster_.metadata())
      if (!cluster_.is_excused(*host) && !cluster_.is_given_up(*host))
        names.push_back(host->name());
    co_await person.bring_back(std::move(names));
  }

  Task<> drain(OperatorClients clients) {
    std::vector<std::string> servers;
    for (Host* host : cluster_.chunk()) servers.push_back(host->name());
    ServerOperator person(clients.env, clients.admin, std::move(servers), of_drains_, &run_.errors);
    person.on_step([this] { cluster_.note_step(OperatorStep::kDrain); });
    co_await person.work(run_.scenario.drain_every, &bringing_back_,
                         run_.scenario.expect.heals_within);
    co_await person.cancel_all_drains();
  }

  const RunContext& run_;
  Cluster& cluster_;
  OperatorCounts of_group_;
  ServerCounts of_drains_;
  bool bringing_back_ = false;
  bool brought_back_ = false;
};

}  // namespace

WorkloadKind server_operators_workload() {
  return {.name = "the operators of servers",
          .is_in =
              [](const Scenario& scenario) {
                return scenario.operator_every > 0s || scenario.drain_every > 0s;
              },
          .make = make_workload<ServerOperators>,
          .figures = {"transfers", "members_added", "members_removed", "members_replaced",
                      "operator_refused", "operator_unknown", "drains", "disk_drains",
                      "drains_cancelled", "servers_emptied"},
          .floors = {{"transfers", 146},
                     {"members_added", 57},
                     {"members_removed", 57},
                     {"members_replaced", 53},
                     {"disk_drains", 22}}};
}

}  // namespace dogfs::sim
