// The administrators who back up, prune and restore during the faults of a run (README.md).
#include <algorithm>
#include <array>
#include <string>

#include "nodes/client/directory_pages.h"
#include "nodes/client/snapshots/tree_snapshots.h"
#include "sim/run/cluster/operator_clients.h"
#include "sim/run/workloads/backup/standby_rounds.h"
#include "sim/run/workloads/pause.h"
#include "sim/run/workloads/workload.h"

namespace dogfs::sim {
namespace {

constexpr std::array kBackedUpTrees{"tree", "bucket"};

// Removes the workload's trees and snapshots, so that the final space checks find nothing left.
Task<Result<void>> remove_backed_up_trees(nodes::Client& client, std::string prefix) {
  CO_TRY(snapshots, co_await nodes::list_tree_snapshots(client));
  for (const metadata::TreeSnapshot& snapshot : snapshots)
    if (snapshot.path.starts_with(prefix))
      CO_TRY_VOID(co_await nodes::delete_tree_snapshot(client, snapshot.number, true));
  for (nodes::DirectoryPages pages(client, "/"); !pages.at_end();) {
    CO_TRY(entries, co_await pages.next());
    for (const metadata::ListEntry& entry : entries)
      if (entry.name.starts_with(prefix.substr(1)))
        (void)co_await client.remove('/' + entry.name, true, true);
  }
  co_return Result<void>();
}

class BackupLoad final : public WorkloadRun {
 public:
  explicit BackupLoad(const RunContext& run) : run_(run) {}

  void start() override {
    for (const std::string tree : kBackedUpTrees)
      boot_operator(run_.machines, tree + "-backups",
                    [this, tree](OperatorClients clients) { return administer(clients, tree); });
  }
  void faults_end() override { is_stopped_ = true; }
  void verify() override { is_healed_ = true; }
  bool verified() override { return ended_ == kBackedUpTrees.size(); }
  void count(Tally& tally) const override {
    for (const auto& [figure, count] : tally_) tally[figure] += count;
  }

 private:
  Task<> administer(OperatorClients clients, std::string tree) {
    BackupSite site(clients, tree + "-backups", run_, tally_);
    const std::string top = "/backed-up-" + tree;
    const auto rounds = standby_rounds(site, top, tree == "bucket");
    co_await nursery(clients.env, [&](Nursery& children) {
      children.spawn(site.proxy.serve(children));
      return run_rounds(site, *rounds, top);
    });
    co_await run_.errors.insist(clients.env, "the removal of backed-up trees",
                                [&] { return remove_backed_up_trees(clients.client, top); });
    ++ended_;
  }

  Task<> run_rounds(BackupSite& site, BackupRounds& rounds, std::string top) {
    const auto is_over = [this] { return is_healed_; };
    for (Result<void> played; !is_over();
         co_await pause_unless(site.env, run_.scenario.backup_every, is_over)) {
      if (is_stopped_) continue;
      // After a failed round, its delayed changes may create or remove a name during this round.
      const bool in_doubt = !played && kOutageCodes.has(played.error().code);
      const ExpectedCodes expected = in_doubt ? kPathConflicts : ExpectedCodes();
      played = co_await run_.errors.watch("a round of backups", rounds.play(in_doubt), expected);
    }

    co_await site.check_store();
    int copies = 0;
    for (const auto& backup : site.acknowledged())
      co_await run_.errors.insist(site.env, "a restore after healing", [&] {
        return rounds.restore_elsewhere(backup.first, fmt::format("{}-copy-{}", top, ++copies));
      });
    co_await run_.errors.insist(site.env, "the last round of backups",
                                [&] { return rounds.finish(); });
  }

  const RunContext& run_;
  Tally tally_;
  bool is_stopped_ = false;
  bool is_healed_ = false;
  size_t ended_ = 0;
};

void draw_backups(Random, Scenario& scenario) { scenario.backup_every = 1s; }

}  // namespace

WorkloadKind backups_workload() {
  return {
      .name = "the backups",
      .is_in = [](const Scenario& scenario) { return scenario.backup_every > 0s; },
      .make = make_workload<BackupLoad>,
      .verifies = "the last backups were restored",
      .verified_within = 600s,
      .draw = draw_backups,
      .weight = 3,
      .figures = {"backups", "backups_restored", "backup_prunes", "backup_races", "backup_repairs",
                  "backup_store_faults", "backups_incomplete", "prunes_amid_restores"},
      .floors = {{"backups_restored", 123, 3},

                 {"backup_races", 43},
                 {"backup_store_faults", 127, 6}}};
}

}  // namespace dogfs::sim
