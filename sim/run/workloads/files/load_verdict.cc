// The part of Load that checks the native clients' history, and reports their counters.

#include <algorithm>
#include <functional>
#include <set>

#include "sim/check/availability.h"
#include "sim/check/groups/merged_history.h"
#include "sim/check/history_search.h"
#include "sim/check/linearizability.h"
#include "sim/check/loss_date.h"
#include "sim/check/trust/access_attempts.h"
#include "sim/run/scenario/steps.h"
#include "sim/run/workloads/files/checker.h"
#include "sim/run/workloads/files/load.h"

namespace dogfs::sim {
namespace {

// An election takes up to 16 round trips (core/raft/README.md), and voters remember a slow link for
// a while. Returns the part of that time which kAnsweredWithin does not cover.
Duration election_delay_at(const Scenario& scenario, Instant when) {
  constexpr Duration kSlowLinkRemembered = 10s;
  Duration delay{};
  for (const Fault& fault : timed_faults(scenario)) {
    if (fault.kind != FaultKind::kClog || !fault.victim.starts_with("meta")) continue;
    const Duration end =
        fault.duration && fault.after.empty() ? fault.at + *fault.duration : scenario.faults_until;
    const Duration round_trip =
        1ms * static_cast<int64_t>(fault.amount) * (fault.direction == Direction::kBoth ? 2 : 1);
    if (Instant(fault.at) <= when && when <= Instant(end + kSlowLinkRemembered) &&
        16 * round_trip > kAnsweredWithin)
      delay = std::max(delay, 16 * round_trip - kAnsweredWithin / 2);
  }
  return delay;
}

std::vector<Disturbance> with_election_delays(const Scenario& scenario,
                                              const std::vector<Disturbance>& disturbances) {
  std::vector<Disturbance> delayed;
  for (Disturbance disturbance : disturbances) {
    while (!delayed.empty() && delayed.back().when > disturbance.when) delayed.pop_back();
    const Duration delay = election_delay_at(scenario, disturbance.when);
    if (delay > 0s) delayed.push_back({.when = disturbance.when, .well = false});
    disturbance.when += delay;
    delayed.push_back(disturbance);
  }
  return delayed;
}

// Returns a predicate that tells from the log if a put was inline, as the inline limit may vary.
std::function<bool(const Operation&)> inline_puts(const History& history,
                                                  const std::vector<LogIndex>& positions,
                                                  const std::vector<CommittedCommand>& commands) {
  std::set<LogIndex> in_log;
  for (const CommittedCommand& committed : commands)
    if (std::holds_alternative<metadata::PutInline>(committed.command.operation))
      in_log.insert(committed.position);
  std::vector<bool> by_number;
  by_number.reserve(positions.size());
  for (const LogIndex position : positions) by_number.push_back(in_log.contains(position));
  return [first = history.operations().data(), by_number](const Operation& put) -> bool {
    return by_number.at(static_cast<size_t>(&put - first));
  };
}

// Checks that the leader reported "no space" only while a metadata disk was full. Skips puts, which
// chunk servers may also refuse.
void check_no_space_errors(const History& history, const Injector& injector,
                           Violations& violations) {
  for (const Operation& operation : history.operations()) {
    if (operation.code != Code::kNoSpace || operation.position || operation.act == Act::kPut)
      continue;
    if (!injector.metadata_disk_was_full(operation.began, operation.ended))
      violations.add({.oracle = Oracle::kLiveness, .when = operation.ended},
                     "{}: no metadata server's disk was full", describe(operation));
  }
}

void count_rarer_acts(const History& history, Tally& tally) {
  for (const Operation& operation : history.operations()) {
    const bool done = operation.outcome == Outcome::kDone;
    tally["cuts"] += done && operation.act == Act::kTruncate ? 1 : 0;
    tally["joins"] += done && operation.act == Act::kConcatenate ? 1 : 0;
    tally["quotas_set"] += done && operation.act == Act::kSetQuota ? 1 : 0;
    const bool full = operation.code == Code::kNoSpace;
    tally["full_refusals"] += full && operation.position ? 1 : 0;  // refused by a quota
    tally["full_disk_refusals"] += full && !operation.position ? 1 : 0;
    tally["attributes_set"] += done && operation.act == Act::kSetAttributes ? 1 : 0;
    tally["labels_set"] += done && !operation.change.labels.empty() ? 1 : 0;
    tally["puts_over_version"] += done && operation.if_version ? 1 : 0;
    const bool other = operation.code == Code::kPrecondition;
    tally["other_version_refusals"] += operation.if_version && other ? 1 : 0;
  }
}

}  // namespace

void Load::find_violations(const RunEvidence& evidence) {
  if (steps_) steps_->find_violations(verified_);
  if (run_.simulation == nullptr) return judge_history(record_.history, evidence);
  const Simulation& simulation = *run_.simulation;
  Violations& violations = run_.violations;
  Violations unheard;
  const History history = merge_history(record_.history, *evidence.log,
                                        scenario_.expect.linearizable ? violations : unheard);
  judge_history(history, evidence);
  if (scenario_.expect.durable && scenario_.within_budget) check_damage(history, violations);
  // If the final reads did not finish, reports any lost blocks, which may be the reason.
  if (scenario_.expect.durable && !verified_ && evidence.log->is_whole())
    simulation.lookout.losses().find_violations(violations);
  if (simulation.cluster.keyring().secure())
    check_clients_served(history, healed_ == kNever ? kNever : healed_ + kAnsweredWithin,
                         violations);
  // The checker has already waited kCompactedWithin for compaction.
  if (compacts_soon() && quiet_)
    simulation.census.judge_compaction(machines_.now(), kCompactedWithin);
  if (set_up_) judge_availability(history);
  check_no_space_errors(history, simulation.injector, violations);
}

void Load::judge_history(const History& history, const RunEvidence& evidence) {
  const Expectation& expect = scenario_.expect;
  Violations& violations = run_.violations;
  const LostAt lost_at = [this](const std::string& path) {
    return run_.simulation != nullptr ? run_.simulation->lookout.lost_at(record_.history, path)
                                      : first_read_like_last(record_.history, path);
  };
  std::vector<LogIndex> positions;
  SearchOptions search{.inline_bytes = scenario_.cluster.inline_bytes,
                       .inline_files_move = scenario_.cluster.cold_after > 0s};
  if (const auto* commands = evidence.commands) {
    Violations unheard;
    const LoggedTree logged =
        check_linearizability(history, *commands, expect.linearizable ? violations : unheard);
    if (expect.linearizable && verified_)
      judged_["final_files_checked"] = check_final_tree(
          logged.tree, final_tree_, expect.durable ? Demand::kReadable : Demand::kNoLies,
          violations, lost_at);
    check_bytes(history, logged.made, violations);
    positions = positions_in_log(history, *commands);
    take_settings_from_log(*commands, search);
    if (scenario_.inline_every > 0s)
      search.lies_inline = inline_puts(history, positions, *commands);
  }
  if (expect.linearizable) {
    const SearchCounts searched = search_history(history, positions, search, violations);
    judged_["search_operations"] = searched.operations;
    judged_["search_parts"] = searched.parts;
    judged_["search_steps"] = searched.steps;
    judged_["search_undecided"] = searched.undecided;
  }
  if (expect.durable && verified_) check_durability(history, final_reads_, violations, lost_at);
}

// While any client works, the checker's probes must be answered and the leader must not change.
void Load::judge_availability(const History& history) {
  const Instant until = std::min(Instant(loads_until(scenario_)), machines_.now());
  const auto disturbances =
      with_election_delays(scenario_, run_.simulation->injector.disturbances());
  const Duration available = check_availability(disturbances, history,
                                                {.client = Checker::kNumber,
                                                 .from = started_,
                                                 .until = until,
                                                 .answered_within = kAnsweredWithin},
                                                run_.violations);
  const Duration stable = check_stability(
      disturbances, run_.simulation->watch.expiry().elections(),
      {.from = started_, .until = until, .settled_within = kAnsweredWithin}, run_.violations);
  judged_["availability_judged_s"] = static_cast<uint64_t>(available / 1s);
  judged_["stability_judged_s"] = static_cast<uint64_t>(stable / 1s);
}

void Load::count(Tally& tally) const {
  for (const auto& [figure, count] : judged_) tally[figure] = count;
  count_rarer_acts(record_.history, tally);
  tally["operations.done"] = record_.done;
  tally["operations.refused"] = record_.history.count(Outcome::kRefused);
  tally["operations.unknown"] = record_.history.count(Outcome::kUnknown);
  tally["arrivals_refused"] = record_.arrivals_refused;
  tally["gets_rebuilt"] = record_.gets_rebuilt;
  tally["gets_guessed"] = record_.gets_guessed;
  tally["bytes_rebuilt"] = record_.rebuilt_bytes;
  tally["blocks_below_width"] = record_.blocks_below_width;
}

}  // namespace dogfs::sim
