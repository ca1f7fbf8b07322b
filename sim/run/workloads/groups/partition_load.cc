#include "sim/run/workloads/groups/partition_load.h"

#include "core/env/nursery.h"
#include "sim/run/cluster/operator_clients.h"
#include "sim/run/workloads/groups/partition_operator.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace dogfs::sim {

void PartitionLoad::set_up() {
  boot_operator(cluster_, "partition-operator",
                [this](OperatorClients clients) { return run_operator(clients); });
}

Task<> PartitionLoad::run_operator(OperatorClients clients) {
  PartitionOperator person(clients.env, clients.admin.connections(), cluster_.metadata_addresses(),
                           plan_, splits_, &errors_);
  person.on_step([this] { cluster_.note_step(OperatorStep::kGroups); });
  co_await person.prepare();
  set_up_ = true;
  while (!started_) co_await clients.env.sleep(200ms);
  co_await nursery(clients.env, [&](Nursery& children) {
    children.spawn(removals_.work(clients, &stopping_));
    if (plan_.upgrade_at) children.spawn(upgrade(clients));
    children.spawn(person.work(&stopping_));
    return children.join();
  });
  moves_ = person.moves();
  ended_ = true;
}

Task<> PartitionLoad::upgrade(OperatorClients clients) {
  // An upgrade needs every server, so it may succeed only after the faults, or never.
  for (int tries_at_end = 10; tries_at_end > 0 && !upgraded_;
       co_await clients.env.sleep(stopping_ ? 1s : 200ms)) {
    tries_at_end -= stopping_ ? 1 : 0;
    if (world_.now() >= Instant(*plan_.upgrade_at) && cluster_.partitioned())
      upgraded_ =
          (co_await errors_.watch("an upgrade", clients.admin.upgrade(false), Code::kPrecondition))
              .has_value();
    cluster_.groups_await_upgrade() = !upgraded_;
    if (upgraded_) cluster_.note_step(OperatorStep::kUpgrade);
  }
}

void PartitionLoad::count(Tally& tally) const {
  tally["group_upgrades"] = upgraded_ ? 1 : 0;
  tally["group_moves"] = moves_;
  removals_.count(tally);
}

WorkloadKind partition_workload() {
  return {.name = "the metadata groups",
          .is_in = [](const Scenario& scenario) { return scenario.cluster.groups.count > 1; },
          .make = make_workload<PartitionLoad>,
          .figures = {"group_upgrades", "group_moves", "risky_removals_refused"},
          .floors = {{"risky_removals_refused", 3},
                     {"group_splits", 267},
                     {"group_moves", 25},
                     {"group_upgrades", 13}}};
}

}  // namespace dogfs::sim
