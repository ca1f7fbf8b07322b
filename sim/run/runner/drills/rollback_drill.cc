#include <utility>
#include <vector>

#include "nodes/client/memory_stream.h"
#include "sim/check/storage/shard_place.h"
#include "sim/run/runner/drills/disk_copy.h"
#include "sim/run/runner/drills/drill.h"
#include "sim/run/runner/drills/drill_fixture.h"
#include "sim/world/disk_image.h"

namespace dogfs::sim {
namespace {

// Longer than a shard report and the grace period of orphans together.
constexpr Duration kOldMetadataServeFor = 60s;

ClusterShape generate_rollback_shape(Random& random, bool secure) {
  ClusterShape shape = generate_drill_shape(random, secure);
  shape.chunk += static_cast<uint32_t>(random.below(4));
  if (random.chance(1, 2)) {
    shape.snapshot_after_bytes = 1024;
    shape.log_tail = 2;
  }
  return shape;
}

class RollbackDrill {
 public:
  RollbackDrill(uint64_t seed, bool secure, const RunOptions& options)
      : random_(Random(seed).fork("rollback drill")),
        fixture_(seed, generate_rollback_shape(random_, secure), options) {}

  RunResult run() {
    const bool accepts = random_.chance(1, 3);
    if (roll_back(!accepts) && serve_from_copies()) accepts ? accept() : return_to_present();
    return fixture_.result();
  }

 private:
  std::vector<DiskCopy> copy_metadata() {
    std::vector<DiskCopy> copies;
    for (Host* host : fixture_.cluster().metadata()) copies.emplace_back(host->disk_image());
    return copies;
  }

  void start_metadata_from(const std::vector<DiskCopy>& copies) {
    const auto& hosts = fixture_.cluster().metadata();
    for (size_t i = 0; i < hosts.size(); ++i) copies.at(i).restore_to(*hosts[i]);
    fixture_.history_is_rewritten();
    for (Host* host : hosts) host->boot();
  }

  bool roll_back(bool logs) {
    if (!fixture_.start(5s) || !fixture_.store(2, logs)) return false;
    old_files_ = fixture_.files();
    const std::vector<DiskCopy> copies = copy_metadata();
    if (!fixture_.store(static_cast<uint32_t>(random_.between(1, 3)), logs)) return false;
    // Pauses in half of the runs, so that heartbeats tell chunk servers the newest log position.
    if (random_.chance(1, 2))
      fixture_.world().run_for(std::chrono::milliseconds(random_.below(5000)));
    note_shard_files();
    for (Host* host : fixture_.cluster().metadata()) host->power_off();
    present_ = copy_metadata();
    const bool power_fails = random_.chance(1, 2);
    for (Host* host : fixture_.cluster().chunk())
      if (power_fails) host->power_off();
    start_metadata_from(copies);
    fixture_.world().run_for(std::chrono::milliseconds(random_.below(2) * random_.below(5000)));
    for (Host* host : fixture_.cluster().chunk())
      if (power_fails) host->boot();
    ++fixture_.tally()["drill_rollbacks"];
    return true;
  }

  void note_shard_files() {
    for (const auto& [block, holding] : fixture_.status().holdings())
      for (uint32_t i = 0; i < holding.holders.size(); ++i)
        if (holding.holders[i] && !holding.log) {
          Host* host = fixture_.cluster().find(
              fixture_.state().cluster_map().find(holding.holders[i])->name);
          const std::string path =
              std::string(kShardsFolder) + chunk::file_name({block, i, holding.generation});
          shard_files_[{host->name(), path}] = host->disk_image().find_durable(path)->durable();
        }
  }

  bool shard_files_are_kept() {
    for (const auto& [place, bytes] : shard_files_) {
      const DiskContent* file =
          fixture_.cluster().find(place.first)->disk_image().find_durable(place.second);
      if (file == nullptr || file->durable() != bytes)
        fixture_.violations().add(Oracle::kRollback,
                                  "{} of {} was {} under metadata from old copies", place.second,
                                  place.first, file == nullptr ? "deleted" : "overwritten");
    }
    return fixture_.violations().empty();
  }

  bool serve_from_copies() {
    if (!fixture_.perform("stores files, unaware of the rollback",
                          [](OperatorClients clients) { return store_unaware(clients); }))
      return false;
    fixture_.world().run_for(kOldMetadataServeFor);
    return shard_files_are_kept() &&
           fixture_.perform("looks at the status",
                            [this](OperatorClients clients) { return expect_finding(clients); });
  }

  // Writes to the rolled-back cluster. The puts may fail; only their effect on the disks matters.
  static Task<> store_unaware(OperatorClients clients) {
    for (int i = 0; i < 4; ++i) {
      nodes::MemorySource source(std::string(100'000, 'x'));
      nodes::PutOptions options;
      options.pack = false;
      (void)co_await clients.client.put("/unaware", source, std::move(options));
      co_await clients.env.sleep(1s);
    }
  }

  Task<> expect_finding(OperatorClients clients) {
    co_await fixture_.status().reports_full_redundancy(clients);
    if (!fixture_.status().last_said().contains("METADATA_ROLLED_BACK"))
      fixture_.violations().add(
          Oracle::kRollback, "the metadata are old copies, and the status says: {}",
          fixture_.status().last_said().empty() ? "healthy" : fixture_.status().last_said());
  }

  void return_to_present() {
    start_metadata_from(present_);
    if (fixture_.await_whole() && fixture_.read_everything() && fixture_.store(1, true) &&
        fixture_.admits_after(OperatorStep::kRollback))
      fixture_.read_everything();
  }

  void accept() {
    fixture_.files() = old_files_;
    if (!fixture_.perform("accepts the rollback",
                          [this](OperatorClients clients) { return accept_at(clients); }))
      return;
    if (!fixture_.store(3, true) || !fixture_.read_everything()) return;
    fixture_.admits_after(OperatorStep::kRollback);
    fixture_.world().run_for(kOldMetadataServeFor);
    shard_files_are_kept();
  }

  Task<> accept_at(OperatorClients clients) {
    const auto accepted = co_await clients.admin.accept_rollback();
    if (!accepted)
      fixture_.violations().add(Oracle::kRollback, "the rollback cannot be accepted: {}",
                                accepted.error());
  }

  Random random_;
  DrillFixture fixture_;
  std::map<std::string, std::string> old_files_;
  std::vector<DiskCopy> present_;
  std::map<std::pair<std::string, std::string>, std::string> shard_files_;  // by host and path
};

}  // namespace

RunResult run_rollback_drill(uint64_t seed, bool secure, const RunOptions& options) {
  return RollbackDrill(seed, secure, options).run();
}

}  // namespace dogfs::sim
