#include "sim/run/runner/run.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <tuple>
#include <utility>

#include "core/base/mutation.h"
#include "core/env/nursery.h"
#include "sim/check/appends.h"
#include "sim/check/durability.h"
#include "sim/check/expectations.h"
#include "sim/check/final_tree.h"
#include "sim/check/groups/leaderless.h"
#include "sim/check/groups/merged_history.h"
#include "sim/check/history_search.h"
#include "sim/check/linearizability.h"
#include "sim/check/service/service_oracles.h"
#include "sim/check/service/service_record.h"
#include "sim/check/storage/repair_order.h"
#include "sim/record/recording.h"
#include "sim/run/cluster/census_taker.h"
#include "sim/run/cluster/cluster.h"
#include "sim/run/cluster/lookout.h"
#include "sim/run/cluster/raft_watch.h"
#include "sim/run/faults/fault_watch.h"
#include "sim/run/faults/hold_ups.h"
#include "sim/run/faults/injector.h"
#include "sim/run/runner/drills/drill.h"
#include "sim/run/runner/witness/witness.h"
#include "sim/run/scenario/node_sets.h"
#include "sim/run/workloads/appends/append_load.h"
#include "sim/run/workloads/files/checker.h"
#include "sim/run/workloads/files/load.h"
#include "sim/run/workloads/groups/partition_load.h"
#include "sim/run/workloads/groups/shape_load.h"
#include "sim/run/workloads/mounts/mount_load.h"
#include "sim/run/workloads/objects/object_load.h"
#include "sim/run/workloads/operators/inline_operator.h"
#include "sim/run/workloads/reads/read_load.h"
#include "sim/run/workloads/scrub/scrub_trial.h"
#include "sim/run/workloads/slow/slow_watch.h"
#include "sim/run/workloads/status/export_watch.h"
#include "sim/run/workloads/status/status_watch.h"
#include "sim/run/workloads/trust/trust_load.h"
#include "sim/world/fabric.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace dogfs::sim {
namespace {

constexpr Duration kFormsWithin = 30s;     // from power on to the first answers
constexpr Duration kLoadEndsWithin = 60s;  // an operation's own limits are below that
constexpr Duration kVerifiedWithin = 240s;
// After a disturbance and between answers, while a majority is well: an election or two, a client's
// attempt at a server that is silent, its pause, and the second between two probes.
constexpr Duration kAnsweredWithin = 8s;
constexpr Duration kLookAtInvariants = 5s;
// A run waits for packs to be compacted only if that begins soon.
constexpr Duration kCompactionAwaitedMax = 5s;
constexpr Duration kLook = 50ms;  // how often a phase looks whether it is over

class Run {
 public:
  Run(const Scenario& scenario, uint64_t seed, const RunOptions& options)
      : scenario_(scenario),
        options_(options),
        violations_([this] { return world_.now(); }),
        world_(seed),
        watch_(world_, violations_),
        cluster_(world_, scenario.cluster, watch_),
        census_(cluster_, watch_, violations_),
        lookout_(cluster_, census_, violations_),
        load_(world_, cluster_, scenario_),
        appends_(cluster_, scenario_.appending),
        objects_(cluster_, scenario_),
        reads_(cluster_, scenario_, violations_),
        trust_(world_, cluster_, scenario_.guarding,
               [this]() -> const metadata::StateMachine& { return census_.state(); }),
        mounts_(
            cluster_, scenario_,
            [this]() -> const metadata::StateMachine& { return census_.state(); }, violations_),
        injector_(world_, cluster_, watch_, scenario_),
        exports_(
            cluster_, [this] { return census_.earliest_trash_clock(); }, violations_),
        partition_(
            world_, cluster_, watch_, violations_, [this] { injector_.note_by_hand(); }, exports_),
        shapes_(cluster_, violations_, [this] { return partition_.awaits_upgrade(); }),
        scrub_(world_, cluster_, census_, violations_),
        slow_(cluster_),
        inline_(world_, cluster_, scenario_),
        status_(
            cluster_, [this]() -> const metadata::StateMachine& { return census_.state(); },
            violations_),
        faults_(world_, injector_, scenario_, [this] { judge_alarms(); }),
        witness_(cluster_, watch_, options, true) {
    witness_.watch(injector_);
    witness_.on_calm([this] { calm_down(); });
    witness_.on_end([this](Recording& recording) {
      recording.add_history(load_.record().history);
      appends_.record(recording);
      objects_.record(recording);
    });
    load_.on_done([this](const Operation& operation) { census_.acknowledged(operation); });
    appends_.on_done([this] { census_.follow(); });
    injector_.on_fault([this](const Fault& fault, const Host* victim, bool) {
      if (victim != nullptr) slow_.struck(fault, *victim, world_.now());
      return [] {};
    });
    load_.on_operator([this] { injector_.note_by_hand(); });
    cluster_.master_key_files().on_keyless([this] { injector_.note_by_hand(); });
    load_.on_redundancy([this] { return census_.lack(); });
    if (compacts_soon()) load_.on_compaction([this] { return census_.compacted(); });
    if (options.trace) trace_with_marks();
    NetworkOptions network;
    network.latency_max = scenario.cluster.latency_max;
    network.timeout = scenario.cluster.connection_timeout;
    world_.fabric().set_options(network);
    for (const auto& [from, to] : distant_pairs(scenario))
      world_.fabric().set_distance(world_.host(from), world_.host(to),
                                   scenario.cluster.site_latency);
  }

  RunResult run(uint64_t seed) {
    perform();
    judge();
    RunResult result;
    result.seed = seed;
    result.trace_hash = world_.trace_hash();
    result.events = world_.events();
    result.simulated = world_.now().time_since_epoch();
    result.operations = load_.record().done;
    count(result.tally);
    if (!faults_.any_fault_came()) judge_alarms();
    judge_service(result);
    check_situation(scenario_.expect.situation, result.tally, violations_);
    result.violations = violations_.kept();
    mark_before(kNever);
    witness_.finish();
    result.last_lines.assign(world_.trace().kept().begin(), world_.trace().kept().end());
    // Frames refer to the load and the cluster, which die before the world.
    for (const auto& host : world_.hosts()) host->destroy();
    return result;
  }

 private:
  void calm_down() {
    calm_from_ = world_.now();
    injector_.withhold();
    partition_.stop();
    exports_.stop();
    load_.bring_back();
    reads_.stop();
    stop_clients();
  }
  void stop_clients() {
    load_.stop();
    appends_.stop();
    objects_.stop();
    mounts_.stop();
    shapes_.stop();
    trust_.stop();
  }

  void trace_with_marks() {
    marks_.assign(options_.marks.begin(), options_.marks.end());
    std::erase_if(marks_, [](const Violation& mark) { return !mark.when; });
    std::ranges::sort(marks_, {}, [](const Violation& mark) {
      return std::tie(mark.when, mark.oracle, mark.text);
    });
    world_.trace().set_sink(options_.trace_level, [this](std::string_view line) {
      mark_before(world_.now());
      options_.trace(line);
    });
  }
  void mark_before(Instant now) {
    for (; !marks_.empty() && marks_.front().when < now; marks_.pop_front())
      options_.trace(">>>> FAILED HERE: " + describe(marks_.front()));
  }

  // True when it holds within the time; otherwise the run has hung. `expectation` names the member
  // of the scenario's `expect` that gives the limit, if one does.
  template <class Condition>
  bool await(Duration limit, std::string_view what, Condition condition,
             std::string_view expectation = {}) {
    const Instant deadline = world_.now() + limit;
    while (!condition()) {
      if (world_.now() >= deadline || !advance_to(world_.now() + kLook)) {
        violations_.add({.oracle = Oracle::kLiveness,
                         .expectation = std::string(expectation),
                         .limit = limit_text(limit)},
                        "waited in vain until {}", what);
        return false;
      }
    }
    return true;
  }
  // False when the bound on events is reached: something spins.
  bool advance_to(Instant until) {
    while (world_.now() < until && world_.events() < options_.events_max)
      if (!world_.step()) world_.run_until(until);
    return world_.events() < options_.events_max;
  }

  void perform() {
    cluster_.start();
    trust_.set_up();
    shapes_.set_up();
    if (!await(kFormsWithin, "the large buckets were filled", [&] { return shapes_.is_set_up(); }))
      return;
    partition_.set_up();
    if (!await(kFormsWithin, "the metadata were split", [&] { return partition_.is_set_up(); }))
      return;
    load_.set_up();
    if (!await(kFormsWithin, "the first directories were made",
               [&] { return load_.is_set_up() && trust_.is_set_up(); }))
      return;
    load_started_ = world_.now();
    load_.start_clients();
    appends_.start();
    objects_.start();
    reads_.start();
    mounts_.start();
    if (!await(kFormsWithin, "the clients ran on the newest cluster version",
               [&] { return objects_.is_set_up() && reads_.is_set_up() && mounts_.is_set_up(); }))
      return;
    injector_.start();
    if (scenario_.within_budget && scenario_.cluster.buggify)
      draw_hold_ups(cluster_, Instant(scenario_.faults_until));
    trust_.start();
    watch_status();
    inline_.start();
    partition_.start();
    look_at_invariants();
    if (!advance_to(Instant(scenario_.faults_until))) {
      violations_.add(Oracle::kLiveness, "{} events and no end", world_.events());
      return;
    }
    injector_.heal();
    trust_.heal();
    partition_.stop();
    exports_.stop();
    load_.bring_back();
    settle();
  }

  void watch_status() {
    if (scenario_.status_every == 0s) return;
    Host& inspector = world_.add_host("inspector", {});
    inspector.set_main([this](Env& env) {
      return work_at_desk(env, cluster_.client_options(),
                          [this](Desk desk) { return inspect(desk); });
    });
    inspector.boot();
  }

  // In a partitioned run its operator takes the exports.
  Task<> inspect(Desk desk) {
    co_await nursery(desk.env, [&](Nursery& children) {
      if (scenario_.cluster.groups.count == 1) children.spawn(exports_.keep_exporting(desk));
      return status_.keep_asking(desk, scenario_.status_every);
    });
  }

  // As far as some replica has got, whatever goes on.
  void look_at_invariants() {
    census_.look(world_.now());
    world_.after(kLookAtInvariants, [this] { look_at_invariants(); });
  }

  bool await_operations(Duration limit) {
    const Instant deadline = world_.now() + limit;
    const uint64_t least = calm_from_ == kNever ? scenario_.expect.operations_min : 0;
    while (load_.record().done_by_clients < least && world_.now() < deadline &&
           advance_to(world_.now() + kLook)) {
    }
    if (load_.record().done_by_clients >= least) return true;
    violations_.add({.oracle = Oracle::kLiveness,
                     .expectation = "operations_min",
                     .limit = std::to_string(least)},
                    "only {} operations were done", load_.record().done_by_clients);
    return false;
  }

  bool await_certificates() {
    const Duration limit = scenario_.expect.heals_within;
    const Instant deadline = world_.now() + limit;
    while (!trust_.unsettled().empty())
      if (world_.now() >= deadline || !advance_to(world_.now() + kLook)) {
        violations_.add(
            {.oracle = Oracle::kLockout, .expectation = "heals_within", .limit = limit_text(limit)},
            "{}", trust_.unsettled());
        return false;
      }
    return true;
  }

  void settle() {
    const Duration rest = scenario_.until - world_.now().time_since_epoch();
    if (!advance_to(Instant(scenario_.until))) {
      violations_.add(Oracle::kLiveness, "{} events and no end", world_.events());
      return;
    }
    if (!await_operations(std::max(rest, 2 * scenario_.expect.heals_within))) return;
    stop_clients();
    if (!await(kLoadEndsWithin, "the last operations ended", [&] {
          return load_.clients_ended() && appends_.ended() && objects_.ended() && trust_.ended() &&
                 partition_.ended();
        }))
      return;
    if (!await_certificates()) return;
    if (!await(
            scenario_.expect.heals_within, "all servers are members, run and have caught up",
            [&] { return load_.brought_back() && cluster_.caught_up(); }, "heals_within"))
      return;
    await_release_of_slow_servers();
    reads_.verify();
    if (!await(kVerifiedWithin, "every open file was read", [&] { return reads_.verified(); }))
      return;
    mounts_.verify();
    if (!await(kVerifiedWithin, "the mounts ended, and their files were read",
               [&] { return mounts_.verified(); }))
      return;
    appends_.verify();
    if (!await(kVerifiedWithin, "every file was appended to and read",
               [&] { return appends_.verified(); }))
      return;
    objects_.verify();
    if (!await(kVerifiedWithin, "every object was read", [&] { return objects_.verified(); }))
      return;
    shapes_.verify();
    if (!await(kVerifiedWithin, "every large bucket was listed",
               [&] { return shapes_.verified(); }))
      return;
    try_scrub();
    load_.verify();
    await(kVerifiedWithin, "every operation works, every file was read, no garbage is left",
          [&] { return load_.verified(); });
  }

  void await_release_of_slow_servers() {
    const Instant deadline = world_.now() + SlowWatch::kReleasedWithin;
    for (;;) {
      const std::string server = slow_.still_slow(census_.state().cluster_map());
      if (server.empty()) return;
      if (world_.now() < deadline && advance_to(world_.now() + kLook)) continue;
      violations_.add(
          {.oracle = Oracle::kSlowServers, .limit = limit_text(SlowWatch::kReleasedWithin)},
          "{} is sound again, and is still called slow", server);
      return;
    }
  }

  // Before the checker reads everything and waits for repairs.
  void try_scrub() {
    if (scenario_.cluster.scrub_bytes_per_second == 0) return;
    if (scenario_.within_budget && !cluster_.is_excused(injector_.damaged()))
      scrub_.spoil(injector_.damaged());
    scrub_.begin(scenario_.cluster.scrub_bytes_per_second);
    while (!scrub_.over() && advance_to(world_.now() + 10 * kLook)) {
    }
  }

  void judge() {
    const MergedLog& shadow = census_.finish();
    lookout_.finish();
    Violations unheard;
    Violations& heard = scenario_.expect.linearizable ? violations_ : unheard;
    const History history = merge_history(load_.record().history, shadow, heard);
    const LoggedTree logged = check_linearizability(history, shadow.commands(), heard);
    if (scenario_.expect.linearizable) {
      check_final(logged.tree);
      const auto positions = positions_in_log(history, shadow.commands());
      const SearchOptions search{
          .inline_bytes = scenario_.cluster.inline_bytes,
          .lies_inline = inline_.inline_puts(history, positions, shadow.commands())};
      searched_ = search_history(history, positions, search, violations_);
    }
    check_bytes(history, logged.made, violations_);
    if (scenario_.expect.durable && appends_.verified())
      check_appends(appends_.history(), appends_.last_reads(), violations_, lost_at());
    if (scenario_.expect.durable && scenario_.within_budget) check_damage(history, violations_);
    if (scenario_.expect.durable && load_.verified())
      check_durability(history, load_.final_reads(), violations_, lost_at());
    // A loss may be the reason why the checker did not come to an end.
    if (scenario_.expect.durable && !load_.verified() && shadow.is_whole())
      lookout_.losses().judge(violations_);
    if (scenario_.expect.durable) objects_.judge(violations_);
    trust_.judge(history, violations_);
    judge_expiry(shadow);
    exports_.judge(world_.random("imports"));
    reads_.judge();
    mounts_.judge(shadow.commands());
    reads_.judge_pins(shadow, Instant(scenario_.faults_until));
    slow_.judge(shadow, violations_);
    check_repair_placements(shadow.commands(), violations_);
    if (scenario_.expect.riskiest_first) judge_repair_order(shadow);
    if (!load_.unmended().empty()) violations_.add(Oracle::kRedundancy, "{}", load_.unmended());
    // The checker has waited so long.
    if (compacts_soon() && load_.quiet())
      census_.judge_compaction(world_.now(), Load::kCompactedWithin);
    check_availability_under_load(history);
    check_leader_stays();
    if (cluster_.partitioned())
      check_leaderless(injector_.disturbances(), watch_.leaderless(), kAnsweredWithin, violations_);
    if (scenario_.expect.write_gap_max)
      check_write_gap(history, std::min(load_ends(), calm_from_), *scenario_.expect.write_gap_max,
                      violations_);
    check_room(history);
    check_elections(watch_.safety().elections(), scenario_.expect.elections_max, violations_,
                    watch_.expiry().elections());
    for (const std::string& name : injector_.upgrades().locked_out())
      violations_.add(Oracle::kLockout,
                      "the cluster was upgraded while {}, a member, ran the older build", name);
    if (MUTANT("CANARY")) violations_.add(Oracle::kCanary, "the canary sings");
  }

  // SlowWatch does the same for chunk servers.
  void judge_alarms() { check_no_alarms(watch_.slow_handovers(), violations_); }

  void judge_service(RunResult& result) {
    const std::vector<ServiceLimit>& limits = scenario_.expect.service;
    if (limits.empty() && !options_.service_table) return;
    ServiceRecord record;
    add_samples(load_.record().history, record.samples);
    appends_.sample(record.samples);
    objects_.sample(record.samples);
    faults_.finish().describe_in(record);
    for (const auto& [id, group] : watch_.groups())
      for (const Instant won : group.expiry.elections()) record.elections.push_back({id, won});
    result.service = ServiceTable::of(record);
    if (limits.empty()) return;
    const Duration judged = check_service(record, limits, violations_);
    result.tally["service_judged_s"] = static_cast<uint64_t>(judged / 1s);
    result.tally["service_runs_with_groups"] = cluster_.partitioned() ? 1 : 0;
    result.tally["service_runs_with_tls"] = scenario_.cluster.security != Security::kOff ? 1 : 0;
    result.tally["service_runs_with_objects"] = scenario_.objects.clients > 0 ? 1 : 0;
  }

  void judge_repair_order(const MergedLog& log) {
    if (!log.partitioned()) return check_repair_order(log.commands(), violations_);
    violations_.add({.oracle = Oracle::kRedundancy, .expectation = "riskiest_first"},
                    "the order of repairs was not shown: each group repairs by itself");
  }

  // The leader refuses for want of space only while some disk is full. A put may also be refused by
  // chunk servers.
  void check_room(const History& history) {
    for (const Operation& operation : history.operations()) {
      if (operation.code != Code::kNoSpace || operation.position || operation.act == Act::kPut)
        continue;
      if (!injector_.metadata_disk_was_full(operation.began, operation.ended))
        violations_.add({.oracle = Oracle::kLiveness, .when = operation.ended},
                        "{}: no metadata server's disk was full", describe(operation));
    }
  }

  bool compacts_soon() const { return scenario_.cluster.compact_after <= kCompactionAwaitedMax; }

  void judge_expiry(const MergedLog& log) {
    const ExpiryRules rules{
        .session_silence = scenario_.cluster.session_silence,
        .lease_silence = scenario_.cluster.lease_silence,
        .drift_ppm_max = static_cast<uint32_t>(
            std::max(scenario_.cluster.drift_ppm_max, scenario_.cluster.metadata_drift_ppm)),
        .claim_silence = scenario_.cluster.claim_silence};
    for (const GroupId id : log.groups()) {
      RaftWatch::Group& group = watch_.group(id);
      group.expiry.judge(group.safety.ledger(), log.shadow(id).commands(), rules, violations_);
      if (!load_.verified()) continue;
      for (const CommittedCommand& committed : log.commands())
        if (const auto* upload = answer_as<metadata::UploadStarted>(committed))
          group.expiry.started(upload->file, log.committed_at(committed.position));
      group.expiry.judge_overdue(log.shadow(id).state(), rules, world_.now(), violations_);
    }
  }

  Instant load_ends() const {
    Instant ends;
    for (const Workload& workload : scenario_.workload)
      ends = std::max(ends, Instant(workload.until));
    return ends;
  }

  void check_availability_under_load(const History& history) {
    if (!load_.is_set_up()) return;
    availability_judged_ = check_availability(injector_.disturbances(), history,
                                              {.client = Checker::kNumber,
                                               .from = load_started_,
                                               .until = std::min(load_ends(), world_.now()),
                                               .answered_within = kAnsweredWithin},
                                              violations_);
  }

  void check_leader_stays() {
    if (!load_.is_set_up()) return;
    stability_judged_ = check_stability(injector_.disturbances(), watch_.expiry().elections(),
                                        {.from = load_started_,
                                         .until = std::min(load_ends(), world_.now()),
                                         .settled_within = kAnsweredWithin},
                                        violations_);
  }

  // What a reader must find now, compared with what the checker found.
  void check_final(const TreeModel& tree) {
    if (!load_.verified()) return;
    const Demand demand = scenario_.expect.durable ? Demand::kReadable : Demand::kNoLies;
    final_files_checked_ =
        check_final_tree(tree, load_.final_tree(), demand, violations_, lost_at());
  }

  LostAt lost_at() const {
    return
        [this](const std::string& path) { return lookout_.lost_at(load_.record().history, path); };
  }

  void count_rarer_acts(Tally& tally) const {
    for (const Operation& operation : load_.record().history.operations()) {
      const bool done = operation.outcome == Outcome::kDone;
      tally["cuts"] += done && operation.act == Act::kTruncate ? 1 : 0;
      tally["joins"] += done && operation.act == Act::kConcatenate ? 1 : 0;
      tally["quotas_set"] += done && operation.act == Act::kSetQuota ? 1 : 0;
      const bool full = operation.code == Code::kNoSpace;
      tally["full_refusals"] += full && operation.position ? 1 : 0;  // by a quota, in the log
      tally["full_disk_refusals"] += full && !operation.position ? 1 : 0;
      tally["attributes_set"] += done && operation.act == Act::kSetAttributes ? 1 : 0;
      tally["labels_set"] += done && !operation.change.labels.empty() ? 1 : 0;
      tally["puts_over_version"] += done && operation.if_version ? 1 : 0;
      const bool other = operation.code == Code::kPrecondition;
      tally["other_version_refusals"] += operation.if_version && other ? 1 : 0;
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

  void count(Tally& tally) const {
    const Record& record = load_.record();
    injector_.count(tally);
    census_.count(tally);
    scrub_.count(tally);
    slow_.count(tally);
    status_.count(tally);
    inline_.count(tally);
    partition_.count(tally);
    exports_.count(tally);
    count_hold_ups(cluster_, tally);
    shapes_.count(tally);
    count_groups(tally);
    count_rarer_acts(tally);
    tally["operations.done"] = record.done;
    tally["operations.refused"] = record.history.count(Outcome::kRefused);
    tally["operations.unknown"] = record.history.count(Outcome::kUnknown);
    tally["elections"] = watch_.safety().elections();
    tally["refused_for_overload"] = cluster_.refused_for_overload();
    tally["arrivals_refused"] = record.arrivals_refused;
    tally["recoveries"] = watch_.recoveries();
    tally["slow_leader_handovers"] = watch_.slow_handovers();
    tally["snapshots_restored"] = watch_.snapshots_restored();
    tally["snapshots_received"] = watch_.snapshots_received();
    tally["requests_relayed"] = cluster_.requests_relayed();
    tally["servers_ended"] = cluster_.ends();
    tally["missing_mount.effect"] = cluster_.without_disk();
    tally["log_entries"] = watch_.order().size();
    tally["gets_rebuilt"] = record.gets_rebuilt;
    tally["gets_guessed"] = record.gets_guessed;
    for (Host* host : cluster_.chunk())
      tally["reads_from_memory"] += host->disk_model().cache_hits();
    tally["bytes_rebuilt"] = record.rebuilt_bytes;
    tally["final_files_checked"] = final_files_checked_;
    tally["search_operations"] = searched_.operations;
    tally["search_parts"] = searched_.parts;
    tally["search_steps"] = searched_.steps;
    tally["search_undecided"] = searched_.undecided;
    tally["transfers"] = load_.operator_counts().transfers;
    tally["members_added"] = load_.operator_counts().additions;
    tally["members_removed"] = load_.operator_counts().removals;
    tally["members_replaced"] = load_.operator_counts().replacements;
    tally["operator_refused"] = load_.operator_counts().refused;
    tally["operator_unknown"] = load_.operator_counts().unknown;
    tally["drains"] = load_.server_counts().drains;
    tally["disk_drains"] = load_.server_counts().disk_drains;
    tally["drains_cancelled"] = load_.server_counts().cancelled;
    tally["servers_emptied"] = load_.server_counts().emptied;
    tally["stability_judged_s"] = static_cast<uint64_t>(to_ms(stability_judged_) / 1000);
    tally["availability_judged_s"] = static_cast<uint64_t>(to_ms(availability_judged_) / 1000);
    tally["blocks_below_width"] = record.blocks_below_width;
    objects_.count(tally);
    reads_.count(tally);
    mounts_.count(tally);
    trust_.count(tally);
    tally["appends"] = appends_.history().done();
    tally["append_reads"] = appends_.history().reads.size();
    for (const AppendedOperation& append : appends_.history().appends)
      tally["appends_unknown"] += append.outcome == Outcome::kUnknown ? 1 : 0;
  }

  const Scenario& scenario_;
  const RunOptions& options_;
  Violations violations_;
  World world_;
  RaftWatch watch_;
  Cluster cluster_;
  CensusTaker census_;
  Lookout lookout_;
  Load load_;
  AppendLoad appends_;
  ObjectLoad objects_;
  ReadLoad reads_;
  TrustLoad trust_;
  MountLoad mounts_;
  Injector injector_;
  ExportWatch exports_;
  PartitionLoad partition_;
  ShapeLoad shapes_;
  ScrubTrial scrub_;
  SlowWatch slow_;
  InlineOperator inline_;
  StatusWatch status_;
  FaultWatch faults_;
  Witness witness_;
  Instant calm_from_ = kNever;
  std::deque<Violation> marks_;  // still to come in the trace
  uint64_t final_files_checked_ = 0;
  SearchCounts searched_;
  Instant load_started_;
  Duration availability_judged_{};
  Duration stability_judged_{};
};

}  // namespace

RunResult run_scenario(const Scenario& scenario, uint64_t seed, const RunOptions& options) {
  RunResult result;
  if (!options.drill_alone) result = Run(scenario, seed, options).run(seed);
  result.seed = seed;
  const bool secure = scenario.cluster.security != Security::kOff;
  if (result.ok() && scenario.drill == Drill::kMaintenance)
    add_drill(result, run_maintenance_drill(seed, secure, options));
  if (result.ok() && scenario.drill == Drill::kLayout)
    add_drill(result, run_layout_drill(seed, options));
  if (result.ok() && scenario.drill == Drill::kRollback)
    add_drill(result, run_rollback_drill(seed, secure, options));
  if (result.ok() && scenario.drill == Drill::kRecovery)
    add_drill(result, run_recovery_drill(seed, secure, options));
  if (result.ok() && scenario.drill == Drill::kOrphans)
    add_drill(result, run_orphan_drill(seed, secure, options));
  if (result.ok() && scenario.drill == Drill::kLostGroup)
    add_drill(result, run_lost_group_drill(seed, secure, options));
  return result;
}

}  // namespace dogfs::sim
