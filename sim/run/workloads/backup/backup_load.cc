// The administrators who back up, prune and mirror while faults come (README.md).
#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "core/namespace/api/objects/labels.h"
#include "nodes/backup/backup.h"
#include "nodes/backup/restore/cluster_restore.h"
#include "nodes/backup/upkeep.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/client/snapshots/tree_snapshots.h"
#include "nodes/transport/session.h"
#include "sim/run/cluster/desk.h"
#include "sim/run/workloads/backup/faulty_store.h"
#include "sim/run/workloads/backup/source_tree.h"
#include "sim/run/workloads/workload.h"

namespace dogfs::sim {
namespace {

constexpr int kSourceChangesPerRound = 8;
constexpr int kLastBackupAttempts = 5;

// One command's view of the store. Small packs give a small tree many objects.
struct BackupCommand {
  BackupCommand(Env& env, StoredObjects& objects, StoreMishap mishap = {})
      : store(env, objects, std::move(mishap)),
        repository(env, store, {.pack_bytes = 2048, .chunk_bytes = 4096, .lock_silence = 400ms}) {}
  FaultyStore store;
  backup::Repository repository;
};

// The backups of one tree.
class BackupSeries {
 public:
  BackupSeries(Desk desk, bool versioned, Violations& violations, Tally& tally)
      : env_(desk.env),
        client_(desk.client),
        versioned_(versioned),
        top_(versioned ? "/backed-up-bucket" : "/backed-up-tree"),
        violations_(violations),
        tally_(tally) {}

  // An error says that faults have ended the round early.
  Task<Result<void>> play_round(bool calm) {
    CO_TRY_VOID(co_await change());
    CO_TRY(before, co_await describe_tree(client_, top_));
    const uint64_t previous = newest_;
    if (!calm) co_await meet_mishap();
    co_await judge_store();
    if (newest_ == previous) CO_TRY_VOID(co_await back_up({}));
    if (std::exchange(is_in_doubt_, false)) {
      CO_TRY(after, co_await describe_tree(client_, top_));
      if (after != before) co_return Result<void>();
    } else if (calm) {
      CO_TRY(again, co_await back_up({}));
      if (again.data_sent > 0)
        violations_.add(Oracle::kBackup, "a backup of the unchanged {} has sent data", top_);
    }
    described_[newest_] = std::move(before);
    const auto back = static_cast<ptrdiff_t>(
        env_.random().chance(1, 4) ? env_.random().below(described_.size()) : 0);
    co_return co_await mirror(std::next(described_.rbegin(), back)->first);
  }

  // The other oracles then find all space free.
  Task<Result<void>> clean_up() {
    CO_TRY(snapshots, co_await nodes::list_tree_snapshots(client_));
    for (const metadata::TreeSnapshot& snapshot : snapshots)
      if (snapshot.path == top_)
        CO_TRY_VOID(co_await nodes::delete_tree_snapshot(client_, snapshot.number));
    for (const std::string& path : {top_, top_ + "-standby"})
      (void)co_await client_.remove(path, true, true);
    co_return Result<void>();
  }

 private:
  Task<Result<void>> set_versioning(std::string state) {
    const metadata::LabelChange label{metadata::LabelKind::kXattr,
                                      std::string(metadata::kVersioningLabel), state};
    CO_TRY_VOID(co_await client_.set_attributes({.path = top_, .labels = {label}}));
    co_return Result<void>();
  }

  Task<Result<void>> change() {
    if (newest_ == 0) {
      CO_TRY_VOID(co_await client_.put_parts().session.execute(metadata::EnableMounts{}));
      CO_TRY_VOID(co_await client_.make_directory(top_, true, {}));
    }
    if (versioned_)
      CO_TRY_VOID(co_await set_versioning(env_.random().chance(1, 5) ? "Suspended" : "Enabled"));
    for (int i = 0; i < kSourceChangesPerRound; ++i) {
      const auto changed = co_await change_source_tree(env_, client_, top_);
      if (changed || !backup::is_transient(changed.error())) continue;
      is_in_doubt_ = true;
      co_return changed;
    }
    co_return Result<void>();
  }

  Task<Result<backup::BackedUp>> back_up(StoreMishap mishap) {
    BackupCommand command(env_, objects_, std::move(mishap));
    CO_TRY(done, co_await backup::back_up(command.repository, client_, {top_}));
    if (!done.manifest.is_complete())
      co_return fail(Code::kUnavailable, "the backup is incomplete");
    newest_ = std::max(newest_, done.manifest.number);
    ++tally_["backups"];
    co_return done;
  }

  Task<> try_backup(StoreMishap mishap = {}) { (void)co_await back_up(std::move(mishap)); }

  Task<> prune(StoreMishap mishap = {}) {
    BackupCommand command(env_, objects_, std::move(mishap));
    const metadata::KeepRule rule{.count = static_cast<uint32_t>(env_.random().between(1, 3))};
    if (co_await backup::prune(command.repository, {.keep = {rule}})) ++tally_["backup_prunes"];
  }

  Task<> meet_mishap() {
    Random& random = env_.random();
    const auto race = [this](bool of_prune) {
      return [this, of_prune] {
        ++tally_["backup_races"];
        return of_prune ? prune() : try_backup();
      };
    };
    const bool early = random.chance(1, 2);
    switch (random.below(6)) {
      case 0: co_return co_await try_backup({.at = "put packs/", .is_full = true});
      case 1: co_return co_await try_backup({.at = "", .passes = random.below(10)});
      case 2: co_return co_await prune({.at = "", .passes = random.below(16)});
      case 3:
        co_return co_await try_backup(
            {.at = early ? "put pending/" : "put backups/", .meanwhile = race(true)});
      case 4:
        // The first run leaves packs that the prune dooms, and that the second run could use.
        co_await try_backup({.at = "put pending/", .is_full = true});
        co_return co_await prune(
            {.at = early ? "put doomed/" : "remove packs/", .meanwhile = race(false)});
      default:
        co_await perform_all(env_, 3, 3,
                             [this](size_t i) { return i == 0 ? prune() : try_backup(); });
    }
  }

  Task<> judge_store() {
    BackupCommand command(env_, objects_);
    const auto report = [this](const Error& error) {
      violations_.add(Oracle::kBackup, "the store of {}: {}", top_, error.message);
    };
    const auto verified =
        co_await backup::verify(command.repository, {.observer = {.fails = report}});
    if (!verified && newest_ != 0) report(verified.error());
    const auto stored = (co_await command.repository.manifests()).value().intact;
    const auto is_recent = [this](const backup::Manifest& manifest) {
      return manifest.is_complete() && manifest.number >= newest_;
    };
    if (newest_ != 0 && std::ranges::none_of(stored, is_recent))
      violations_.add(Oracle::kBackup, "backup {} of {} is gone, and none has followed it", newest_,
                      top_);
    std::erase_if(described_, [&](const auto& known) {
      return std::ranges::count(stored, known.first, &backup::Manifest::number) == 0;
    });
  }

  Task<Result<backup::Restored>> restore(uint64_t number, bool dry_run) {
    BackupCommand command(env_, objects_);
    CO_TRY(selection, co_await backup::select(command.repository, number, ""));
    Result<void> failure;
    const backup::RestoreOptions options{
        .to = top_ + "-standby",
        .mirror = true,
        .dry_run = dry_run,
        .observer = {.fails = [&](const Error& error) { failure = fail(error); }}};
    CO_TRY(done, co_await backup::restore(command.repository, client_, selection, options));
    CO_TRY_VOID(failure);
    co_return done;
  }

  Task<Result<void>> mirror(uint64_t number) {
    CO_TRY_VOID(co_await restore(number, false));
    CO_TRY(found, co_await describe_tree(client_, top_ + "-standby"));
    TreeDescription wanted = described_[number];
    for (const auto& [name, text] : found) wanted.try_emplace(name);
    for (const auto& [name, text] : wanted)
      if (found[name] != text)
        violations_.add(Oracle::kBackup, "in backup {} of {}, {} was {:?}; its mirror has {:?}",
                        number, top_, name, text, found[name]);
    ++tally_["backups_restored"];
    CO_TRY(left, co_await restore(number, true));
    if (left.files + left.removed > 0)
      violations_.add(Oracle::kBackup,
                      "a second mirror of backup {} of {} would write {} files and remove {}",
                      number, top_, left.files, left.removed);
    co_return Result<void>();
  }

  Env& env_;
  nodes::Client& client_;
  const bool versioned_;
  const std::string top_;
  Violations& violations_;
  Tally& tally_;
  StoredObjects objects_;
  std::map<uint64_t, TreeDescription> described_;  // by backup
  uint64_t newest_ = 0;                            // that was acknowledged
  bool is_in_doubt_ = false;                       // a change may still arrive
};

class BackupLoad final : public WorkloadRun {
 public:
  explicit BackupLoad(const RunContext& run) : run_(run) {}

  void start() override {
    for (const bool versioned : {false, true})
      open_desk(run_.machines, versioned ? "bucket-backups" : "tree-backups",
                [this, versioned](Desk desk) { return administer(desk, versioned); });
  }
  void faults_end() override { is_stopped_ = true; }
  void verify() override { is_healed_ = true; }
  bool verified() override { return ended_ == 2; }
  void count(Tally& tally) const override {
    for (const auto& [figure, count] : tally_) tally[figure] += count;
  }

 private:
  Task<> administer(Desk desk, bool versioned) {
    BackupSeries series(desk, versioned, run_.violations, tally_);
    while (!is_healed_) {
      if (!is_stopped_)
        if (const auto played = co_await series.play_round(false); !played)
          desk.env.log().info("a round of backups ends early: {}", played.error());
      co_await desk.env.sleep(run_.scenario.backup_every);
    }
    auto last = co_await series.play_round(true);
    for (int attempt = 1; !last && attempt < kLastBackupAttempts; ++attempt) {
      co_await desk.env.sleep(5s);
      last = co_await series.play_round(true);
    }
    if (!last && run_.scenario.lasting.empty())
      run_.violations.add(Oracle::kBackup, "the healed cluster fails a backup or its mirror: {}",
                          last.error());
    while (!co_await series.clean_up()) co_await desk.env.sleep(1s);
    ++ended_;
  }

  const RunContext& run_;
  Tally tally_;
  bool is_stopped_ = false;
  bool is_healed_ = false;
  int ended_ = 0;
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
  return {
      {"M4700", "a manifest is stored before its data", oracle, "backups"},
      {"M4701", "a prune races a backup: a run goes on without its lock", oracle, "backup_races"},
      {"M4702", "a backup relies on packs that a paused prune will delete", oracle, "backup_races"},
      {"M4703", "a file of the same length and time counts as unchanged", oracle,
       "backups_restored"},
      {"M4705", "a restored file gets another ETag", oracle, "backups_restored"},
      {"M4706", "a prune overlooks a pending manifest", oracle, "backup_races"},
      {"M4707", "a mirror keeps versions that have expired", oracle, "backups_restored"}};
}

}  // namespace

WorkloadKind backups_workload() {
  return {.name = "the backups",
          .is_in = [](const Scenario& scenario) { return scenario.backup_every > 0s; },
          .make = make_workload<BackupLoad>,
          .verifies = "the last backups were mirrored",
          .verified_within = 600s,
          .redraw = redraw_with_backups,
          .figures = {"backups", "backups_restored", "backup_prunes", "backup_races"},
          .floors = {{"backups_restored", 7}, {"backup_races", 7}},
          .mutants = {backup_mutants()}};
}

}  // namespace dogfs::sim
