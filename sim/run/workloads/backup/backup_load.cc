// The administrators who back up, prune and restore during the faults of a run (README.md).
#include <algorithm>
#include <array>
#include <string>

#include "nodes/client/directory_pages.h"
#include "nodes/client/snapshots/tree_snapshots.h"
#include "sim/run/cluster/operator_clients.h"
#include "sim/run/workloads/backup/home_rounds.h"
#include "sim/run/workloads/backup/standby_rounds.h"
#include "sim/run/workloads/workload.h"

namespace dogfs::sim {
namespace {

constexpr int kLastBackupAttempts = 5;
constexpr std::array kBackedUpTrees{"tree", "bucket", "homes"};

// Removes the workload's trees and snapshots, so that the final space checks find nothing left.
Task<Result<void>> remove_backed_up_trees(nodes::Client& client, std::string prefix) {
  CO_TRY(snapshots, co_await nodes::list_tree_snapshots(client));
  for (const metadata::TreeSnapshot& snapshot : snapshots)
    if (snapshot.path.starts_with(prefix))
      CO_TRY_VOID(co_await nodes::delete_tree_snapshot(client, snapshot.number));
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
      open_desk(run_.machines, tree + "-backups",
                [this, tree](OperatorClients desk) { return administer(desk, tree); });
  }
  void faults_end() override { is_stopped_ = true; }
  void verify() override { is_healed_ = true; }
  bool verified() override { return ended_ == kBackedUpTrees.size(); }
  void count(Tally& tally) const override {
    for (const auto& [figure, count] : tally_) tally[figure] += count;
  }

 private:
  Task<> administer(OperatorClients desk, std::string tree) {
    BackupSite site(desk, tree + "-backups", run_.violations, tally_);
    const std::string top = "/backed-up-" + tree;
    const auto rounds =
        tree == "homes" ? home_rounds(site, top) : standby_rounds(site, top, tree == "bucket");
    co_await nursery(desk.env, [&](Nursery& children) {
      children.spawn(site.proxy.serve(children));
      return run_rounds(desk.env, *rounds, top);
    });
    while (!co_await remove_backed_up_trees(desk.client, top)) co_await desk.env.sleep(1s);
    ++ended_;
  }

  // Until enough chunk servers have joined, the cluster is too small for its storage policy.
  bool is_cluster_forming() {
    if (has_formed_ || run_.simulation == nullptr) return false;
    const auto& map = run_.simulation->census.state().cluster_map();
    has_formed_ = map.registered(placement::NodeKind::kChunk) >=
                  placement::Policy::parse(run_.scenario.cluster.policy)->width();
    return !has_formed_;
  }

  Task<> run_rounds(Env& env, BackupRounds& rounds, std::string top) {
    const bool can_heal = run_.scenario.lasting.empty();
    for (Result<void> played; !is_healed_; co_await env.sleep(run_.scenario.backup_every)) {
      if (is_stopped_) continue;
      const bool in_doubt = !played && backup::is_transient(played.error());
      const bool began_early = is_cluster_forming();
      played = co_await rounds.play(in_doubt);
      if (played) continue;
      const Error& error = played.error();
      // After a failed round, its delayed changes may create or remove a name during this round.
      const bool is_conflict =
          error.is(Code::kExists) || error.is(Code::kNotFound) || error.is(Code::kPrecondition);
      if (backup::is_transient(error) || error.is(Code::kNoSpace) || (in_doubt && is_conflict) ||
          (began_early && error.is(Code::kPrecondition)))
        env.log().info("a round of backups ends early: {}", error);
      else if (can_heal)
        run_.violations.add(Oracle::kBackup, "no fault explains an error of {}: {}", top, error);
    }
    auto last = co_await rounds.finish();
    for (int attempt = 1;
         !last && backup::is_transient(last.error()) && attempt < kLastBackupAttempts; ++attempt) {
      co_await env.sleep(5s);
      last = co_await rounds.finish();
    }
    if (!last && can_heal)
      run_.violations.add(Oracle::kBackup,
                          "the healed cluster fails a backup or a restore of {}: {}", top,
                          last.error());
  }

  const RunContext& run_;
  Tally tally_;
  bool has_formed_ = false;
  bool is_stopped_ = false;
  bool is_healed_ = false;
  size_t ended_ = 0;
};

void redraw_with_backups(uint64_t seed, Scenario& scenario) {
  const ClusterShape& shape = scenario.cluster;
  const auto fills = [](const Fault& fault) {
    return fault.kind == FaultKind::kDiskFull && fault.exempt;
  };
  if (seed % 16 != 5 || shape.older_build || shape.version || shape.groups.upgrade_at ||
      shape.groups.names > 0 || std::ranges::any_of(scenario.faults, fills))
    return;
  scenario.backup_every = 1s;
}

std::vector<Mutant> backup_mutants() {
  const std::vector<Oracle> oracle = {Oracle::kBackup};
  return {{"M4700", oracle, "backups"},
          {"M4701", oracle, "backup_races"},
          {"M4702", oracle, "backup_races"},
          {"M4703", oracle, "backups_restored"},
          {"M4705", oracle, "backups_restored"},
          {"M4706", oracle, "backup_races"},
          {"M4707", oracle, "backups_restored"},
          {"M6701", oracle, "backup_repairs"},
          {"M6702", oracle, "backup_store_faults"},
          {"M6704", oracle, "backup_prunes"},
          {"M6705", oracle, "backup_repairs"},
          {"M6710", oracle, "backups_restored_in_place"},
          {"M6711", oracle, "backups_restored_in_place"},
          {"M6712", oracle, "backups_restored_in_place"},
          {"M6713", oracle, "backups_restored"},
          {"M6714", oracle, "backups_restored_in_place"},
          {"M6715", oracle, "backups_restored"},
          {"M6716", oracle, "backups_restored_in_place"},
          {"M6717", oracle, "backups_restored"},
          {"M6720", oracle, "backups"},
          {"M6721", oracle, "backups_restored_in_place"},
          {"M6722", oracle, "backups"},
          {"M6723", oracle, "backup_store_faults"},
          {"M6724", oracle, "backups"},
          {"M6725", oracle, "backups"}};
}

}  // namespace

WorkloadKind backups_workload() {
  return {.name = "the backups",
          .is_in = [](const Scenario& scenario) { return scenario.backup_every > 0s; },
          .make = make_workload<BackupLoad>,
          .verifies = "the last backups were restored",
          .verified_within = 600s,
          .redraw = redraw_with_backups,
          .figures = {"backups", "backups_restored", "backups_restored_in_place", "backup_prunes",
                      "backup_races", "backup_repairs", "backup_store_faults"},
          .floors = {{"backups_restored", 7},
                     {"backups_restored_in_place", 7},
                     {"backup_races", 7},
                     {"backup_store_faults", 7}},
          .mutants = {backup_mutants()}};
}

}  // namespace dogfs::sim
