// The workload that restores tree snapshots, and checks two snapshot schedules, under faults.

#include <algorithm>
#include <map>
#include <set>

#include "nodes/client/procedures/snapshots/schedules.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/client/snapshots/snapshot_parts.h"
#include "nodes/transport/session.h"
#include "sim/check/s3/object_paths.h"
#include "sim/run/faults/random_faults.h"
#include "sim/run/workloads/restores/restore_test_case.h"
#include "sim/run/workloads/workload.h"

namespace dogfs::sim {
namespace {

constexpr size_t kScheduledKept = 2;

class RestoreLoad final : public WorkloadRun {
 public:
  explicit RestoreLoad(const RunContext& run) : run_(run) {}

  void start() override {
    open_desk(run_.machines, "restorer", [this](OperatorClients desk) { return work(desk); });
  }
  void stop() override { stopping_ = true; }
  std::optional<Violation> unsettled() const override {
    if (awaited_.empty()) return std::nullopt;
    return Violation{Oracle::kLiveness, "the restorer waits in vain for " + awaited_};
  }
  void count(Tally& tally) const override {
    for (const auto& [name, value] : tally_) tally[name] = value;
  }

 private:
  using Numbers = std::set<metadata::SnapshotNumber>;

  RestoreTestCase next_case(OperatorClients desk) {
    const uint64_t number = cases_++;
    return {desk,
            fmt::format("{}/{}", top_, number),
            run_.machines.random("restores", number),
            run_.scenario.mounts.clients + run_.scenario.mixed.clients > 0,
            run_.violations,
            tally_,
            promised_};
  }

  Task<> work(OperatorClients desk) {
    ErrorJudge& errors = run_.errors;
    co_await errors.insist(desk.env, "a new schedule", [&] { return set_schedules(desk); });
    for (; !stopping_; co_await desk.env.sleep(run_.scenario.restore_every)) {
      (void)co_await errors.watch("a round of restores", run_restore_test_case(next_case(desk)));
      (void)co_await errors.watch("a list of snapshots", check_schedules(desk));
    }
    awaited_ = "the restore of its remaining snapshots";
    if (!run_.scenario.expect.durable) promised_.clear();
    for (const auto& kept : promised_)
      co_await errors.insist(desk.env, "a restore after healing",
                             [&] { return restore_promised_tree(next_case(desk), kept.second); });
    awaited_ = "new scheduled snapshots, and the deletion of old snapshots";
    while (!co_await check_schedules(desk)) co_await desk.env.sleep(1s);
    const size_t seen = seen_[pruned_].size();
    while (!(co_await check_schedules(desk)).value_or(false) || seen_[pruned_].size() == seen ||
           seen_[unpruned_].empty())
      co_await desk.env.sleep(1s);
    tally_["scheduled_snapshots"] = seen_[pruned_].size() + seen_[unpruned_].size();
    awaited_ = "the deletion of its snapshots";
    co_await errors.insist(desk.env, "the deletion of snapshots", [&] { return clean_up(desk); });
    awaited_.clear();
  }

  // Sets two snapshot schedules. The first predates its directory, so it fails for a while.
  Task<Result<void>> set_schedules(OperatorClients desk) {
    nodes::Client& client = desk.client;
    CO_TRY_VOID(
        co_await client.put_parts().session.execute(metadata::ScheduleSnapshots{unpruned_, 15}));
    co_await desk.env.sleep(1500ms);
    for (const std::string& path : {unpruned_, pruned_})
      CO_TRY_VOID(co_await client.make_directory(path, true, std::nullopt));
    const auto manual = co_await nodes::create_tree_snapshot(client, {pruned_, "manual"});
    if (!manual && !manual.error().is(Code::kExists)) co_return fail(manual.error());
    co_return co_await procedures::schedule_snapshots(client,
                                                      {pruned_, 6, std::to_string(kScheduledKept)});
  }

  // Checks the scheduled snapshots. Returns true if no surplus snapshot remains.
  Task<Result<bool>> check_schedules(OperatorClients desk) {
    CO_TRY(time, co_await desk.client.cluster_time());
    CO_TRY(parts, co_await nodes::snapshot_parts(desk.client, top_));
    std::map<std::string, Numbers> present;
    bool has_manual = false;
    size_t counted = 0;
    for (const auto& [snapshot, top] : parts) {
      has_manual = has_manual || (snapshot.path == pruned_ && snapshot.name == "manual");
      if (snapshot.origin != metadata::SnapshotOrigin::kSchedule) continue;
      present[snapshot.path].insert(snapshot.number);
      seen_[snapshot.path].insert(snapshot.number);
      counted += snapshot.path == pruned_ && snapshot.created <= time.trusted ? 1 : 0;
    }
    Numbers newest = seen_[pruned_];
    while (newest.size() > kScheduledKept) newest.erase(newest.begin());
    if (!has_manual)
      run_.violations.add(Oracle::kExpiry, "a schedule has deleted a manual snapshot");
    if (present[unpruned_] != seen_[unpruned_])
      run_.violations.add(Oracle::kExpiry, "a schedule without retention has deleted a snapshot");
    if (!std::ranges::includes(present[pruned_], newest))
      run_.violations.add(Oracle::kExpiry, "a schedule has deleted a snapshot that it must keep");
    co_return counted <= kScheduledKept;
  }

  Task<Result<void>> clean_up(OperatorClients desk) {
    for (const std::string& path : {unpruned_, pruned_}) {
      auto removed = co_await procedures::remove_schedule(desk.client, {.name = path});
      if (!removed && !removed.error().is(Code::kNotFound)) co_return removed;
    }
    // A barrier: the leader takes snapshots serially, so none is in flight after this snapshot.
    const auto last = co_await nodes::create_tree_snapshot(desk.client, {top_, "last"});
    if (!last && !last.error().is(Code::kExists)) co_return fail(last.error());
    CO_TRY(parts, co_await nodes::snapshot_parts(desk.client, top_));
    for (const auto& [snapshot, top] : parts)
      if (snapshot.path != "/")
        CO_TRY_VOID(co_await nodes::delete_tree_snapshot(desk.client, snapshot.number));
    co_return Result<void>();
  }

  const RunContext& run_;
  const std::string top_{model::kRestoresDirectory};
  const std::string pruned_ = top_ + "/pruned";
  const std::string unpruned_ = top_ + "/unpruned";
  std::map<std::string, Numbers> seen_;  // scheduled snapshots, by path
  std::string awaited_ = "the end of its trials";
  std::map<metadata::SnapshotNumber, PromisedTree> promised_;
  uint64_t cases_ = 0;
  Tally tally_;
  bool stopping_ = false;
};

// Adds snapshot restores to some runs, preferring those with mounts, since only they have links.
void redraw_with_restores(uint64_t seed, Scenario& scenario) {
  Random random = Random(seed).fork("restores");
  if (scenario.cluster.older_build || scenario.cluster.groups.names > 0) return;
  if (random.chance(1, scenario.mounts.clients + scenario.mixed.clients > 0 ? 4 : 12))
    scenario.restore_every = generate_duration(random, 3s, 7s);
}

std::vector<Mutant> restore_mutants() {
  const std::vector<Oracle> restored{Oracle::kDurability};
  return {
      {"M4600", {Oracle::kExpiry}, "restores_judged"},
      {"M4601", restored, "restores_judged"},
      {"M4602", restored, "restores_judged"},
      {"M4603", restored, "restores_judged"},
      {"M4604", restored, "restores_with_links"},
      {"M4605", {Oracle::kExpiry}, "restores_judged"},
      {"M4606", {Oracle::kLiveness}, "restores_judged"},
  };
}

}  // namespace

WorkloadKind restores_workload() {
  return {.name = "the restores and schedules",
          .is_in = [](const Scenario& scenario) { return scenario.restore_every > 0s; },
          .make = make_workload<RestoreLoad>,
          .redraw = redraw_with_restores,
          .floors = {{"restores_judged", 59, 3},
                     {"restores_cut_off", 32},
                     {"scheduled_snapshots", 59, 6}},
          .mutants = {restore_mutants()}};
}

}  // namespace dogfs::sim
