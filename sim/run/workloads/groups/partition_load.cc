#include "sim/run/workloads/groups/partition_load.h"

#include "core/env/nursery.h"
#include "sim/run/workloads/groups/partition_operator.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace dogfs::sim {

void PartitionLoad::set_up() {
  if (plan_.count == 1) return;
  Host& host = world_.add_host("partition-operator", {});
  host.set_main([this](Env& env) {
    return work_at_desk(env, cluster_.client_options(),
                        [this](Desk desk) { return operate(desk); });
  });
  host.boot();
}

Task<> PartitionLoad::operate(Desk desk) {
  PartitionOperator person(desk.env, desk.admin.connections(), cluster_.metadata_addresses(), plan_,
                           splits_);
  co_await person.prepare();
  set_up_ = true;
  while (!started_) co_await desk.env.sleep(200ms);
  co_await nursery(desk.env, [&](Nursery& children) {
    children.spawn(exports_.keep_exporting(desk));
    children.spawn(removals_.work(desk, &stopping_));
    if (plan_.upgrade_at) children.spawn(upgrade(desk));
    children.spawn(person.work(&stopping_));
    return children.join();
  });
  moves_ = person.moves();
  ended_ = true;
}

Task<> PartitionLoad::upgrade(Desk desk) {
  // An upgrade needs every server, so it may succeed only after the faults, or never.
  for (int tries_at_end = 10; tries_at_end > 0 && !upgraded_;
       co_await desk.env.sleep(stopping_ ? 1s : 200ms)) {
    tries_at_end -= stopping_ ? 1 : 0;
    if (world_.now() >= Instant(*plan_.upgrade_at) && cluster_.partitioned())
      upgraded_ = (co_await desk.admin.upgrade(false)).has_value();
  }
}

void PartitionLoad::count(Tally& tally) const {
  tally["group_upgrades"] = upgraded_ ? 1 : 0;
  tally["group_moves"] = moves_;
  removals_.count(tally);
}

}  // namespace dogfs::sim
