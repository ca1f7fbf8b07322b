// Tests a chunk server's startup cost with many shards (drill.h), scaled down by small batches.
#include <algorithm>
#include <string>
#include <vector>

#include "core/chunk/shard_batch.h"
#include "core/namespace/api/cluster_version.h"
#include "nodes/chunk/chunk_node.h"
#include "sim/run/runner/drills/drill.h"
#include "sim/run/runner/drills/drill_fixture.h"
#include "sim/world/disk_image.h"

namespace dogfs::sim {
namespace {

constexpr size_t kDrilledBatchShards = 8;
constexpr size_t kFilesOfDiskRound = 60;
constexpr size_t kReadsOfEmptyStart = 8;  // the identity and the other small files

// Uses one server without redundancy, so that no repair can hide a lost shard.
ClusterShape large_disk_shape() {
  ClusterShape shape;
  shape.metadata = shape.chunk = 1;
  shape.policy = "rep-1";
  shape.inline_bytes = 0;
  shape.deletion_grace = 1s;
  shape.version = metadata::kAgingVersion - 1;
  return shape;
}

void use_small_batches(uint32_t, nodes::ChunkNodeOptions& options, HostOptions&) {
  options.batch_shards_min = kDrilledBatchShards;
}

class LargeDiskDrill {
 public:
  LargeDiskDrill(uint64_t seed, const RunOptions& options)
      : random_(Random(seed).fork("large disk drill")),
        fixture_(seed, large_disk_shape(), options, {.chunk = use_small_batches}),
        host_(*fixture_.cluster().chunk().front()) {}

  RunResult run() {
    if (fixture_.start(2s) && churn() && migrate() && churn() && starts_cheaply() &&
        survives_damaged_index() && churn() && starts_cheaply())
      fixture_.read_everything();
    return fixture_.result();
  }

 private:
  bool churn() {
    return fixture_.require_success(
        Oracle::kLiveness, "stores and removes files",
        [this](OperatorClients clients) { return store_and_remove(clients); });
  }

  Task<Result<void>> store_and_remove(OperatorClients clients) {
    const auto older = fixture_.files();
    for (const auto& [path, bytes] : older)
      if (!random_.chance(1, 3)) CO_TRY_VOID(co_await fixture_.remove(clients, path));
    for (size_t i = 0; i < kFilesOfDiskRound; ++i)
      CO_TRY_VOID(co_await fixture_.put(clients, fmt::format("/file-{}", ++puts_),
                                        random_.between(1, 300)));
    co_return Result<void>();
  }

  static Task<Result<void>> upgrade(OperatorClients clients) {
    CO_TRY_VOID(co_await clients.admin.upgrade(false));
    co_return Result<void>();
  }

  size_t flat_files() {
    const std::vector<DirectoryEntry> entries = *host_.disk_image().list("shards");
    return static_cast<size_t>(std::ranges::count(entries, false, &DirectoryEntry::is_directory));
  }

  void restart() {
    random_.chance(1, 2) ? host_.power_off() : host_.crash();
    host_.boot();
  }

  bool migrate() {
    if (flat_files() != kFilesOfDiskRound)
      fixture_.violations().add(Oracle::kLargeDisks, "an older build would find {} of {} shards",
                                flat_files(), kFilesOfDiskRound);
    host_.disk_model().set_slow_factor(50);
    if (!fixture_.require_success(Oracle::kLiveness, "upgrades the cluster", upgrade)) return false;
    for (int cuts = 0; cuts < 3 && flat_files() > kDrilledBatchShards; ++cuts) {
      const size_t left = random_.below(flat_files());
      const Instant deadline = fixture_.world().now() + 5s;
      while (flat_files() > left && fixture_.world().now() < deadline)
        fixture_.world().run_for(2ms);
      restart();
      ++fixture_.tally()["drill_migrations_cut"];
    }
    host_.disk_model().set_slow_factor(1);
    return fixture_.await_whole() && fixture_.admits_after(OperatorStep::kUpgrade);
  }

  // A start may read each unbatched shard once, and each batch (at least half full) once.
  bool starts_cheaply() {
    fixture_.world().run_for(5s);
    if (flat_files() >= kDrilledBatchShards)
      fixture_.violations().add(Oracle::kLargeDisks, "{} shards stay in one directory",
                                flat_files());
    const uint64_t before = host_.disk_model().reads();
    restart();
    if (!fixture_.await_whole()) return false;
    const uint64_t reads = host_.disk_model().reads() - before;
    const size_t shards = fixture_.files().size();
    if (reads > kReadsOfEmptyStart + kDrilledBatchShards + shards / (kDrilledBatchShards / 2))
      fixture_.violations().add(Oracle::kLargeDisks, "a start made {} reads for {} shards", reads,
                                shards);
    return fixture_.violations().empty();
  }

  bool survives_damaged_index() {
    DiskImage& image = host_.disk_image();
    for (const std::string& path : image.files())
      if (path.ends_with(chunk::kBatchIndexFile) && random_.chance(1, 2))
        image.rot(path, random_.below(image.durable_bytes(path)->size()), 1);
    restart();
    return fixture_.await_whole();
  }

  Random random_;
  DrillFixture fixture_;
  Host& host_;
  uint32_t puts_ = 0;
};

}  // namespace

RunResult run_large_disk_drill(uint64_t seed, const RunOptions& options) {
  return LargeDiskDrill(seed, options).run();
}

}  // namespace dogfs::sim
