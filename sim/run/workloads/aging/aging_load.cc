// Simulates months of file changes, and checks that disk space is reclaimed (README.md).

#include <algorithm>
#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "core/chunk/shard_file.h"
#include "core/namespace/store/tables.h"
#include "core/placement/reserve.h"
#include "nodes/health/space_ledger.h"
#include "sim/check/storage/ledger_recount.h"
#include "sim/run/workloads/aging/aged_files.h"
#include "sim/run/workloads/aging/aged_services.h"
#include "sim/run/workloads/aging/aged_snapshots.h"
#include "sim/world/disk_image.h"

namespace dogfs::sim {
namespace {

// Clock skips per month: one each to delete garbage, to compact, and to delete compacted blocks.
constexpr int kSkipsPerMonth = 3;
constexpr Duration kAgingMonth = std::chrono::months(1);
constexpr Duration kWorkAfterSkip = 2s;
constexpr int kLooksInVainMax = 40;
constexpr uint64_t kLedgerErrorPercentMax = 2;
// An inline file would fill no disk.
constexpr uint64_t kFillerBytes = limits::kInlineBytesMax + 1;
constexpr uint64_t kFreeBeforeFull = 64 * limits::kKiB;  // free bytes per server
constexpr uint32_t kRemovedWhenFullPercent = 60;
constexpr uint64_t kOverheadPerShard = chunk::kShardFooterBytes + 64;  // with checksums and index
// Allows for a disk's identity and probe files and a few shard footers, which matter in tiny runs.
constexpr uint64_t kFixedBytesPerDisk = 16 * limits::kKiB;

class AgingLoad final : public WorkloadRun {
 public:
  explicit AgingLoad(const RunContext& run)
      : run_(run),
        aging_(run.scenario.aging),
        cluster_(run.simulation->cluster),
        census_(run.simulation->census) {}

  void start() override {
    boot_operator(run_.machines, kAgingHost,
                  [this](OperatorClients clients) { return live(clients); });
  }
  void stop() override { stopped_ = true; }
  void verify() override { verifying_ = true; }
  bool verified() override { return verified_; }
  void count(Tally& tally) const override {
    for (const auto& [figure, value] : figures_) tally[figure] = value;
  }

 private:
  // A check that describes a remaining problem, or returns "" if there is none.
  using ConditionCheck = std::function<Task<std::string>()>;

  Task<> live(OperatorClients clients) {
    AgedFiles files(run_, clients);
    AgedSnapshots snapshots(run_, clients, files);
    AgedServices services(run_, clients, figures_);
    co_await files.make_directories();
    co_await files.store_missing();
    if (aging_.services) co_await services.begin();
    if (aging_.snapshots > 0) co_await snapshots.begin();
    for (uint32_t month = 1; month <= aging_.months; ++month) {
      for (int i = 0; i < kSkipsPerMonth; ++i)
        co_await skip(clients.env, kAgingMonth / kSkipsPerMonth);
      if (month == aging_.full_in) co_await live_with_full_disks(clients.env, files, snapshots);
      if (month == aging_.policy_in && !aging_.policy.empty()) {
        co_await files.convert(*placement::Policy::parse(aging_.policy));
        ++figures_["aging_conversions"];
      }
      co_await files.churn();
      if (aging_.services) co_await services.work_month();
      ++figures_["aging_months"];
    }
    while (!verifying_) co_await clients.env.sleep(100ms);
    co_await demand(clients.env, [&] { return check_space_ledger(clients.client); });
    co_await demand(clients.env, [&] { return check_with_snapshots(snapshots); }, aging_.trash);
    co_await services.read_all();
    co_await snapshots.end();
    co_await demand(
        clients.env, [&] { return check_steady_state(clients.client, files); }, aging_.trash);
    co_await files.read_all();
    figures_["aging_runs_with_groups"] = cluster_.partitioned() ? 1 : 0;
    verified_ = true;
  }

  // Advances the clocks by `time`, but not while the run waits for all replicas to catch up.
  Task<> skip(Env& env, Duration time) {
    while (stopped_ && !verifying_) co_await env.sleep(100ms);
    cluster_.world().trace().act(kAgingHost, "lets {} hours pass", time / 1h);
    run_.simulation->injector.note_by_hand();
    cluster_.skip_time(time);
    co_await env.sleep(kWorkAfterSkip);
  }

  // Skips hours until `look` finds no problem. A failed check counts only after faults and other
  // clients have ended, and while disk usage is not falling. Does nothing with permanent faults.
  Task<> demand(Env& env, ConditionCheck look, Duration longer = {}) {
    if (!run_.scenario.lasting.empty() || !run_.scenario.expect.durable) co_return;
    uint64_t least = UINT64_MAX;
    for (int in_vain = 0; run_.violations.empty();) {
      const std::string wrong = co_await look();
      if (wrong.empty()) co_return;
      in_vain = verifying_ && raw_bytes() >= least ? in_vain + 1 : 0;
      least = std::min(least, raw_bytes());
      if (in_vain == kLooksInVainMax) run_.violations.add(Oracle::kSpace, "{}", wrong);
      co_await skip(env, 1h + longer / 4);
    }
  }

  // Fills the disks, removes scattered files, and demands that their space is reclaimed. Other
  // programs take each freed byte, so compaction has only the reserved space to work in.
  Task<> live_with_full_disks(Env& env, AgedFiles& files, AgedSnapshots& snapshots) {
    co_await demand(env, [&] { return look_at_raw_bytes(snapshots, "before the disks fill up"); });
    limit_free_space(kFreeBeforeFull);
    const uint64_t room = raw_bytes() + kFreeBeforeFull * cluster_.chunk().size();
    for (uint64_t taken = 0; run_.violations.empty();) {
      const auto stored = co_await files.store(kFillerBytes, false);
      if (!stored && stored.error().is(Code::kNoSpace)) break;
      if (!stored) co_await env.sleep(300ms);
      taken += stored ? kFillerBytes : 0;
      if (taken > room)
        run_.violations.add(
            Oracle::kSpace,
            "new files took {} bytes, and the disks had only {} beside their reserve", taken, room);
    }
    ++figures_["aging_full_disks"];
    stays_full_ = true;
    keep_full();
    co_await files.remove_fraction(kRemovedWhenFullPercent);
    co_await snapshots.make_room();
    co_await demand(
        env, [&] { return look_at_raw_bytes(snapshots, "after a removal from full disks"); });
    stays_full_ = false;
    for (Host* host : cluster_.chunk()) host->disk_image().remove_foreign_bytes();
    co_await env.sleep(kWorkAfterSkip);
  }

  // Leaves `bytes` free beyond each server's reserve. A fault may have shrunk its disk for a while.
  void limit_free_space(uint64_t bytes) {
    for (Host* host : cluster_.chunk()) {
      DiskImage& disk = host->disk_image();
      const uint64_t capacity = host->options().disk_bytes;
      const uint64_t taken = disk.capacity() - disk.space().free_bytes + bytes +
                             placement::reserved_bytes_for(placement::SpaceUse::kNewData, capacity);
      if (disk.capacity() == capacity || bytes > 0)
        disk.add_foreign_bytes(capacity - std::min(capacity, taken));
    }
  }

  void keep_full() {
    if (!stays_full_) return;
    limit_free_space(0);
    // As a look, this ends in a probe of admission, which gives the servers room.
    cluster_.world().look_at(cluster_.now() + 20ms, [this] { keep_full(); });
  }

  uint64_t raw_bytes() const {
    uint64_t bytes = 0;
    for (Host* host : cluster_.chunk()) bytes += host->disk_image().own_bytes();
    return bytes;
  }

  // Includes the credentials of a secure cluster's servers, and the space reserved to replace them.
  uint64_t fixed_bytes() const {
    uint64_t bytes = kFixedBytesPerDisk * cluster_.chunk().size() * cluster_.shape().disks;
    for (Host* host : cluster_.chunk())
      for (const std::string& path : host->disk_image().files())
        if (path.substr(path.rfind('/') + 1).starts_with("trust"))
          bytes += (*host->disk_image().open(path, OpenMode::kRead))->size();
    return bytes;
  }

  std::string find_excess(const std::string& when, uint64_t needed) const {
    const uint64_t raw = raw_bytes();
    if (raw <= needed * aging_.raw_percent_max / 100 + fixed_bytes()) return "";
    return fmt::format("{} the disks hold {} bytes, over {} % of the {} that the files need", when,
                       raw, aging_.raw_percent_max, needed);
  }

  // Without snapshots the rows give a tighter count: they show inline files, and copies in the
  // trash.
  Task<std::string> look_at_raw_bytes(AgedSnapshots& snapshots, std::string when) {
    if (!census_.state().tables().local().snapshots().any())
      co_return find_excess(when, recount_ledger(census_.state().tables()).needed_bytes);
    const auto needed = co_await snapshots.needed_bytes();
    if (!needed) co_return "the files cannot be listed: " + needed.error().message;
    figures_["aging_snapshots"] = snapshots.seen();
    figures_["aging_needed_bytes_with_snapshots"] = *needed;
    figures_["aging_raw_bytes_with_snapshots"] = raw_bytes();
    co_return find_excess(when + ", with snapshots,", *needed);
  }

  // Waits for the trash, whose files would count again for each snapshot that has them.
  Task<std::string> check_with_snapshots(AgedSnapshots& snapshots) {
    if (census_.state().tables().local().space().trash_bytes > 0)
      co_return "the trash is not emptied";
    if (census_.state().counters().garbage_bytes > 0) co_return "garbage is not deleted";
    co_return co_await look_at_raw_bytes(snapshots, "in the end");
  }

  static uint64_t bytes_below(Host& host, const std::string& directory) {
    uint64_t bytes = 0;
    for (const std::string& path : host.disk_image().files())
      if (path.starts_with(directory + '/')) bytes += host.disk_image().durable_bytes(path)->size();
    return bytes;
  }

  // Checks `dogfs df`. Each directory of a simulated server reports the usage of their shared disk.
  Task<std::string> check_space_ledger(nodes::Client& client) {
    std::vector<nodes::FailedDisk> failed_disks;
    const auto servers = co_await client.metadata_status();
    for (const nodes::MetadataServer& server : servers)
      if (server.status && server.status->role == "leader")
        failed_disks = server.status->failed_disks;
    const auto status = co_await client.cluster_status();
    if (!status) co_return "df fails: " + status.error().message;
    const LedgerRecount recount = recount_ledger(census_.state().tables());
    const std::string wrong = find_miscount(recount, status->space);
    if (!wrong.empty()) co_return wrong;
    const nodes::SpaceLedger ledger = nodes::space_ledger(*status);
    uint64_t reported = ledger.used;
    uint64_t abandoned = 0;  // a failed directory reports nothing, and keeps its files
    for (const nodes::FailedDisk& failed : failed_disks)
      for (Host* host : cluster_.chunk()) {
        if (host->name() != status->map.nodes().at(failed.node).name) continue;
        reported += host->disk_image().own_bytes();
        abandoned += bytes_below(*host, failed.directory);
      }
    const uint64_t used = reported / cluster_.shape().disks;
    const uint64_t explained = ledger.used + ledger.absent - ledger.other;
    const uint64_t raw = raw_bytes();
    figures_["aging_df_used_bytes"] = used;
    figures_["aging_dead_bytes"] = recount.dead_bytes;
    figures_["aging_df_dead_bytes"] = ledger.dead;
    figures_["aging_df_explained_bytes"] = explained;
    // Adds each shard's footer and checksums, which matter for small files that are not packed.
    uint64_t stored = explained + abandoned;
    for (Host* host : cluster_.chunk())
      stored += host->disk_image().files().size() * kOverheadPerShard;
    const uint64_t apart = std::max({used, stored, raw}) - std::min({used, stored, raw});
    if (apart <= raw * kLedgerErrorPercentMax / 100 + fixed_bytes()) co_return "";
    co_return fmt::format("the disks hold {} bytes; df says that {} are used, and explains {}", raw,
                          used, explained);
  }

  Task<std::string> check_steady_state(nodes::Client& client, AgedFiles& files) {
    const metadata::StateMachine& state = census_.state();
    if (const std::string path = files.find_unconverted(state); !path.empty())
      co_return fmt::format("{} is not converted to {}", path, aging_.policy);
    const uint64_t left =
        state.tables().local().space().trash_bytes + state.counters().garbage_bytes;
    if (left > 0) co_return fmt::format("{} bytes of trash and garbage are not deleted", left);
    const std::string wrong = co_await check_space_ledger(client);
    const uint64_t needed = recount_ledger(census_.state().tables()).needed_bytes;
    figures_["aging_needed_bytes"] = needed;
    figures_["aging_raw_bytes"] = raw_bytes();
    co_return wrong.empty() ? find_excess("in the end", needed) : wrong;
  }

  const RunContext& run_;
  const Aging& aging_;
  Cluster& cluster_;
  CensusTaker& census_;
  Tally figures_;
  bool stays_full_ = false;
  bool stopped_ = false;
  bool verifying_ = false;
  bool verified_ = false;
};

}  // namespace

WorkloadKind aging_workload() {
  return {
      .name = "the aging files",
      .is_in = [](const Scenario& scenario) { return scenario.aging.files > 0; },
      .make = make_workload<AgingLoad>,
      .verifies = "the months had passed, and the aged files were read",
      .verified_within = 3600s,
      .figures = {"aging_months", "aging_full_disks", "aging_conversions", "aging_runs_with_groups",
                  "aging_snapshots", "aging_objects", "aging_overwrites", "aging_backups"},
      .floors = {{"aging_months", 6},
                 {"aging_full_disks", 6},
                 {"aging_conversions", 3},
                 {"aging_snapshots", 4},
                 {"aging_overwrites", 4},
                 {"aging_backups", 4}}};
}

}  // namespace dogfs::sim
