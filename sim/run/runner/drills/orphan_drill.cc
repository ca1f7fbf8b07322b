// Tests that shard files which the metadata no longer refer to (orphans) get deleted (drill.h).
#include <algorithm>
#include <chrono>
#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "core/env/hold_up.h"
#include "sim/check/storage/orphans.h"
#include "sim/check/storage/shard_place.h"
#include "sim/run/cluster/census_taker.h"
#include "sim/run/cluster/image_disk.h"
#include "sim/run/runner/drills/drill.h"
#include "sim/run/runner/drills/drill_fixture.h"

namespace dogfs::sim {
namespace {

constexpr uint32_t kOrphanDrillFiles = 10;
constexpr Duration kUntilGivenUp = 25s;  // until a dead server is rebuilt and declared gone
constexpr uint64_t kLastFaultWithinMs = 15'000;
// A new leader forgets the suspected orphans. The next report and their grace period take a minute,
// and leaders may be spread again after a fault.
constexpr Duration kOrphansDeletedWithin = 180s;
constexpr Duration kLookAtOrphansEvery = 2s;

ClusterShape generate_orphan_shape(Random& random, bool secure) {
  ClusterShape shape = generate_drill_shape(random, secure);
  ++shape.chunk;
  shape.rebuild_after = 1s;
  return shape;
}

class OrphanDrill {
 public:
  OrphanDrill(uint64_t seed, bool secure, const RunOptions& options)
      : random_(Random(seed).fork("orphan drill")),
        fixture_(seed, generate_orphan_shape(random_, secure), options),
        census_(fixture_.cluster(), fixture_.watch(), fixture_.violations()) {
    for (Host* host : fixture_.cluster().chunk())
      disks_.push_back(&images_.emplace_back(host->name(), host->disk_image()));
  }

  RunResult run() {
    if (fixture_.start(5s) && step("stores files", &OrphanDrill::store) && make_orphans() &&
        await_deletion())
      fixture_.read_everything();
    return fixture_.result();
  }

 private:
  bool step(std::string_view what, Task<Result<void>> (OrphanDrill::*work)(OperatorClients)) {
    return fixture_.require_success(Oracle::kLiveness, what, std::bind_front(work, this));
  }

  Task<Result<void>> store(OperatorClients clients) {
    if (random_.chance(2, 3)) {
      CO_TRY_VOID(co_await split_metadata(clients, random_.between(2, 3)));
      partitioned_ = true;
    }
    CO_TRY_VOID(co_await clients.client.make_directory("/top", false, std::nullopt));
    for (uint32_t i = 0; i < kOrphanDrillFiles; ++i) {
      const std::string path = fmt::format("/top/file-{}", i);
      const uint64_t size = random_.between(100, 9'000);
      CO_TRY_VOID(co_await fixture_.put(clients, path, size, {.pack = false, .size = size}));
    }
    co_return Result<void>();
  }

  Task<Result<void>> remove_half(OperatorClients clients) {
    for (uint32_t i = 0; i < kOrphanDrillFiles; i += 2)
      CO_TRY_VOID(co_await fixture_.remove(clients, fmt::format("/top/file-{}", i)));
    co_return Result<void>();
  }

  // Creates orphans: the fullest chunk server returns after its shards were rebuilt elsewhere, or
  // their blocks deleted. Then it or a metadata server may restart, and forget the orphans found so
  // far.
  bool make_orphans() {
    const auto fullest = std::ranges::max_element(
        disks_, {}, [](const DurableDisk* disk) { return disk->files().size(); });
    Host& absent = *fixture_.cluster().find((*fullest)->name());
    absent.power_off();
    if (!step("removes files", &OrphanDrill::remove_half)) return false;
    fixture_.world().run_for(kUntilGivenUp);
    for (const Orphan& orphan : find_orphans(census_.state(), disks_)) {
      ++fixture_.tally()[orphan.has_row ? "drill_orphans_moved" : "drill_orphans_without_row"];
      fixture_.tally()["drill_orphans_in_groups"] += partitioned_ ? 1 : 0;
    }
    absent.boot();
    if (random_.chance(2, 3)) return outdate_orders(absent);
    fixture_.world().run_for(std::chrono::milliseconds(random_.below(kLastFaultWithinMs)));
    const std::vector<Host*>& metadata = fixture_.cluster().metadata();
    fixture_.cluster().restart(random_.chance(1, 3) ? absent
                                                    : *metadata[random_.below(metadata.size())]);
    return true;
  }

  // The server's orders to delete its orphans are delayed, until repair has put some of these very
  // shards there again.
  bool outdate_orders(Host& late) {
    World& world = fixture_.world();
    late.hold_up(kOrderHeldUp, kNever);
    const Instant deadline = world.now() + kOrphansDeletedWithin;
    while (late.hold_ups_met(kOrderHeldUp) == 0 && world.now() < deadline &&
           !moved_from(late).empty())
      world.run_for(kLookAtOrphansEvery);
    world.run_for(kLookAtOrphansEvery);  // until the other groups' deletion orders arrive
    const std::vector<chunk::ShardName> moved = moved_from(late);
    Host* holder = moved.empty() ? nullptr : holder_of(moved.front());
    if (holder != nullptr) {
      holder->power_off();
      world.run_for(kUntilGivenUp);
      const std::vector<chunk::ShardName> left = moved_from(late);
      for (const chunk::ShardName& name : moved)
        fixture_.tally()["drill_orders_outdated"] += std::ranges::count(left, name) == 0 ? 1 : 0;
      holder->boot();
    }
    late.hold_up(kOrderHeldUp, world.now());
    world.run_for(kLookAtOrphansEvery);
    return has_every_shard();
  }

  // The orphans on this server whose blocks still exist.
  std::vector<chunk::ShardName> moved_from(const Host& server) {
    ShardCensus::Disks its = disks_;
    std::erase_if(its, [&](const DurableDisk* disk) { return disk->name() != server.name(); });
    std::vector<chunk::ShardName> names;
    for (const Orphan& orphan : find_orphans(census_.state(), its))
      if (orphan.has_row) names.push_back(orphan.name);
    return names;
  }

  Host* holder_of(const chunk::ShardName& name) {
    const std::vector<HeldShard> held = census_.held_shards();
    const auto found = std::ranges::find(held, name, &HeldShard::name);
    return found == held.end() ? nullptr : fixture_.cluster().find(found->disk->name());
  }

  bool has_every_shard() {
    for (const HeldShard& shard : census_.held_shards())
      if (!shard.disk->find(std::string(kShardsFolder) + chunk::file_name(shard.name)))
        fixture_.violations().add(Oracle::kDurability, "{} is in use on {}, and was deleted there",
                                  chunk::describe(shard.name), shard.disk->name());
    return fixture_.violations().empty();
  }

  bool await_deletion() {
    const Instant deadline = fixture_.world().now() + kOrphansDeletedWithin;
    std::vector<Orphan> left;
    do {
      fixture_.world().run_for(kLookAtOrphansEvery);
      left = find_orphans(census_.state(), disks_);
    } while (!left.empty() && fixture_.world().now() < deadline);
    check_orphans_deleted(left, kOrphansDeletedWithin, fixture_.violations());
    return fixture_.violations().empty();
  }

  Random random_;
  DrillFixture fixture_;
  CensusTaker census_;  // provides the merged state of all groups
  std::deque<ImageDisk> images_;
  std::vector<const DurableDisk*> disks_;
  bool partitioned_ = false;
};

}  // namespace

RunResult run_orphan_drill(uint64_t seed, bool secure, const RunOptions& options) {
  return OrphanDrill(seed, secure, options).run();
}

}  // namespace dogfs::sim
