// The drill of an import (drill.h). A cluster moves and converts shards after its last export, and
// then loses all metadata servers. Its chunk servers' disks go to a new cluster in a second world.
#include <algorithm>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/namespace/recovery/import_plan.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/metadata/partition/group_options.h"
#include "nodes/transport/held_work.h"
#include "nodes/transport/session.h"
#include "sim/run/runner/drills/disk_copy.h"
#include "sim/run/runner/drills/drill.h"
#include "sim/run/runner/drills/drill_fixture.h"
#include "sim/run/workloads/objects/object_calls.h"
#include "sim/run/workloads/status/export_watch.h"

namespace dogfs::sim {
namespace {

class ImportDrill {
 public:
  ImportDrill(uint64_t seed, const RunOptions& options)
      : options_(options),
        random_(Random(seed).fork("import drill")),
        shape_(generate_drill_shape(random_, false)) {
    shape_.chunk = std::max(shape_.chunk, 3U) + 1;  // an append log has up to three replicas
    shape_.append_idle = 2s;
  }

  RunResult run() {
    RunResult lost = run_lost_cluster();
    if (!lost.ok()) return lost;
    DrillFixture fixture(random_.next(), shape_, options_);
    for (size_t i = 0; i < disks_.size(); ++i) disks_[i].restore_to(*fixture.cluster().chunk()[i]);
    fixture.files() = files_;
    fixture.cluster().start();
    fixture.world().run_for(5s);
    if (step(fixture, "imports the export", &ImportDrill::import_all) &&
        step(fixture, "checks the metadata", &ImportDrill::check_metadata) &&
        fixture.read_everything() && fixture.await_whole() &&
        fixture.admits_after(OperatorStep::kImport))
      ++fixture.tally()["drill_imports"];
    RunResult result = fixture.result();
    add_drill(result, std::move(lost));
    return result;
  }

 private:
  bool step(DrillFixture& fixture, const char* what,
            Task<Result<void>> (ImportDrill::*work)(OperatorClients)) {
    return fixture.require_success(Oracle::kDurability, what, std::bind_front(work, this));
  }

  RunResult run_lost_cluster() {
    DrillFixture fixture(random_.next(), shape_,
                         {.trace = options_.trace, .trace_level = options_.trace_level});
    servers_ = fixture.cluster().chunk();
    if (fixture.start(5s) && fixture.store(3, true) &&
        step(fixture, "exports during a drain", &ImportDrill::drain_and_export))
      fixture.world().run_for(100ms * static_cast<int>(random_.below(300)));
    for (Host* host : fixture.cluster().chunk()) {
      host->power_off();
      disks_.emplace_back(host->disk_image());
    }
    files_ = fixture.files();
    return fixture.result();
  }

  // Half of the operators change their mind, and drain a server that is about to commit a moved
  // shard.
  Task<Result<void>> drain(OperatorClients clients) {
    using enum nodes::GroupAdmin::ServersAction;
    std::vector<std::string> drained(1, servers_[random_.below(servers_.size())]->name());
    CO_TRY_VOID(co_await clients.admin.change_servers(drained, kEmpty));
    if (random_.chance(1, 2)) co_return Result<void>();
    for (Host* host : servers_) host->hold_up(nodes::kRewriteHeldUp, kNever);
    co_await clients.env.sleep(2s);
    CO_TRY_VOID(co_await clients.admin.change_servers(drained, kServe));
    for (const Host* host : servers_)
      if (host->hold_ups_met(nodes::kRewriteHeldUp) > 0) drained[0] = host->name();
    CO_TRY_VOID(co_await clients.admin.change_servers(drained, kEmpty));
    for (Host* host : servers_) host->hold_up(nodes::kRewriteHeldUp, Instant());
    co_return Result<void>();
  }

  Task<Result<void>> drain_and_export(OperatorClients clients) {
    CO_TRY_VOID(co_await change_object(clients.client, versioned_bucket(marker_.name.bucket.name)));
    CO_TRY_VOID(co_await change_object(clients.client, marker_));
    CO_TRY_VOID(co_await clients.client.set_attributes({.path = "/migrated", .group = "staff"}));
    CO_TRY_VOID(co_await clients.client.set_stand_ins(stand_ins_));
    if (random_.chance(1, 2))
      CO_TRY_VOID(co_await clients.client.put_parts().session.execute(metadata::EnableMounts{}));
    CO_TRY_VOID(co_await drain(clients));
    CO_TRY_VOID(co_await clients.client.export_namespace(exported_));
    co_return Result<void>();
  }

  Task<Result<void>> import_all(OperatorClients clients) {
    const WholeExport& whole = exported_.whole;
    if (random_.chance(1, 2)) {
      CO_TRY_VOID(co_await import_into_groups(clients));
    } else {
      CO_TRY_VOID(co_await clients.client.begin_import(whole.settings));
      CO_TRY_VOID(co_await clients.client.import_rows(whole.rows));
      CO_TRY_VOID(co_await clients.client.finish_import(whole.rows.size()));
    }
    co_await clients.env.sleep(20s);  // the chunk servers return, and report their shards
    co_return Result<void>();
  }

  Task<Result<void>> import_into_groups(OperatorClients clients) {
    CO_TRY_VOID(co_await split_metadata(clients, random_.between(2, 3)));
    CO_TRY(status, co_await clients.client.cluster_status());
    CO_TRY(plan, metadata::ImportPlan::begin(status.settings, exported_.whole.settings));
    for (const metadata::ImportedRow& row : exported_.whole.rows) CO_TRY_VOID(plan.add(row));
    CO_TRY(steps, std::move(plan).finish(status.groups, nodes::GroupOptions().stripe_names));
    co_return co_await clients.client.import_into_groups(std::move(steps));
  }

  Task<Result<void>> check_metadata(OperatorClients clients) {
    const metadata::ObjectQuery query{marker_.name};
    CO_TRY(found, co_await clients.client.ask_objects<metadata::ObjectFound>(query));
    if (!found.object || !found.object->delete_marker || found.object->modified != marker_.modified)
      co_return fail(Code::kCorrupt, "the delete marker is missing, or has lost its time");
    CO_TRY(bucket, co_await clients.client.stat("/migrated"));
    CO_TRY(status, co_await clients.client.cluster_status());
    if (bucket.attributes.inode.group != "staff" || status.settings.refuses_stand_ins == stand_ins_)
      co_return fail(Code::kCorrupt, "a directory's group or the setting of stand-ins is lost");
    co_return Result<void>();
  }

  const RunOptions& options_;
  Random random_;
  ClusterShape shape_;
  const bool stand_ins_ = random_.chance(1, 2);
  // A delete marker with a time of its own, as a migration from another store writes it.
  const metadata::DeleteObject marker_{.name = {{"migrated"}, "key"},
                                       .modified = WallTime{1'000'000'000'000'000'000}};
  std::vector<Host*> servers_;  // the chunk servers of the lost cluster, while it runs
  KeptExport exported_;
  std::vector<DiskCopy> disks_;
  std::map<std::string, std::string> files_;
};

}  // namespace

RunResult run_import_drill(uint64_t seed, const RunOptions& options) {
  return ImportDrill(seed, options).run();
}

}  // namespace dogfs::sim
