// The workload that only watches: the invariants of the metadata during the run, and in the end the
// oracles and figures that concern the servers and no particular client.

#include <algorithm>

#include "sim/check/availability.h"
#include "sim/check/expectations.h"
#include "sim/check/groups/leaderless_period.h"
#include "sim/check/storage/repair_order.h"
#include "sim/run/workloads/workload.h"

namespace dogfs::sim {
namespace {

constexpr Duration kLookAtInvariants = 5s;

class ClusterWatch final : public WorkloadRun {
 public:
  explicit ClusterWatch(const RunContext& run)
      : scenario_(run.scenario),
        violations_(run.violations),
        cluster_(run.simulation->cluster),
        watch_(run.simulation->watch),
        census_(run.simulation->census),
        injector_(run.simulation->injector) {}

  void faults_begin() override { check_cluster_invariants(); }

  std::optional<Violation> unsettled() const override {
    if (cluster_.caught_up()) return std::nullopt;
    return Violation{Oracle::kLiveness,
                     "waited in vain until all servers are members, run and have caught up"};
  }

  void find_violations(const RunEvidence& evidence) override {
    check_expiry(*evidence.log, evidence.verified);
    check_repair_placements(*evidence.commands, violations_);
    if (scenario_.expect.riskiest_first) verify_repair_order(*evidence.log);
    if (cluster_.partitioned())
      check_leaderless(injector_.disturbances(), watch_.leaderless(), kAnsweredWithin, violations_);
    check_elections(watch_.safety().elections(), scenario_.expect.elections_max, violations_,
                    watch_.expiry().elections());
    for (const std::string& name : injector_.upgrades().locked_out())
      violations_.add(Oracle::kLockout,
                      "the cluster was upgraded while {}, a member, ran the older build", name);
  }

  void count(Tally& tally) const override {
    census_.count(tally);
    count_groups(tally);
    tally["elections"] = watch_.safety().elections();
    tally["refused_for_overload"] = cluster_.refused_for_overload();
    tally["recoveries"] = watch_.recoveries();
    tally["slow_leader_handovers"] = watch_.slow_handovers();
    tally["snapshots_restored"] = watch_.snapshots_restored();
    tally["snapshots_received"] = watch_.snapshots_received();
    tally["requests_relayed"] = cluster_.requests_relayed();
    tally["servers_ended"] = cluster_.ends();
    tally["missing_mount.effect"] = cluster_.without_disk();
    tally["log_entries"] = watch_.order().size();
    for (Host* host : cluster_.chunk()) {
      DiskModel& disk = host->disk_model();
      tally["reads_from_memory"] += disk.cache_hits();
      tally["stored_sends"] += disk.sends().begun;
      tally["stored_sends_spoiled"] += disk.sends().spoiled;
      tally["stored_sends_evicted"] += disk.sends().evicted;
    }
  }

 private:
  // Periodically checks the invariants of the newest state that any replica has applied.
  void check_cluster_invariants() {
    census_.look(cluster_.now());
    cluster_.world().after(kLookAtInvariants, [this] { check_cluster_invariants(); });
  }

  void verify_repair_order(const MergedLog& log) {
    if (!log.partitioned()) return check_repair_order(log.commands(), violations_);
    violations_.add({.oracle = Oracle::kRedundancy, .expectation = "riskiest_first"},
                    "the order of repairs was not shown: each group repairs by itself");
  }

  void check_expiry(const MergedLog& log, bool verified) {
    const ExpiryRules rules{
        .session_silence = scenario_.cluster.session_silence,
        .lease_silence = scenario_.cluster.lease_silence,
        .drift_ppm_max = static_cast<uint32_t>(
            std::max(scenario_.cluster.drift_ppm_max, scenario_.cluster.metadata_drift_ppm)),
        .claim_silence = scenario_.cluster.claim_silence,
        .skips = cluster_.skips()};
    for (const GroupId id : log.groups()) {
      RaftWatch::Group& group = watch_.group(id);
      group.expiry.judge(group.safety.ledger(), log.shadow(id).commands(), rules, violations_);
      if (!verified) continue;
      for (const CommittedCommand& committed : log.commands())
        if (const auto* upload = answer_as<metadata::UploadStarted>(committed))
          group.expiry.started(upload->file, log.committed_at(committed.position));
      group.expiry.judge_overdue(log.shadow(id).state(), rules, cluster_.now(), violations_);
    }
  }

  void count_groups(Tally& tally) const {
    for (const auto& [id, group] : watch_.groups()) {
      tally["group_elections"] += id == kRootGroup ? 0 : group.safety.elections();
      tally["restarts_judged"] += group.persistence.restarts_judged();
      tally["votes_judged"] += group.leadership.counts().elections;
      tally["matches_judged"] += group.leadership.counts().matches;
      tally["leases_judged"] += group.leadership.counts().leases;
      tally["membership_changes"] += group.membership.changes();
      tally["sessions_expired"] += group.expiry.sessions_ended();
      tally["leases_expired"] += group.expiry.leases_ended();
    }
  }

  const Scenario& scenario_;
  Violations& violations_;
  Cluster& cluster_;
  RaftWatch& watch_;
  CensusTaker& census_;
  const Injector& injector_;
};

}  // namespace

WorkloadKind cluster_watch_workload() {
  return {.name = "the servers", .is_in = in_every_run, .make = make_workload<ClusterWatch>};
}

}  // namespace dogfs::sim
