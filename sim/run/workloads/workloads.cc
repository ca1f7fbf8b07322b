#include "sim/run/workloads/workloads.h"

#include <algorithm>
#include <ranges>

#include "core/rpc/waits.h"
#include "sim/check/service/progress.h"
#include "sim/run/workloads/pause.h"

namespace dogfs::sim {
namespace {

constexpr Duration kWorkloadStartsWithin = 30s;

}  // namespace

#define WORKLOAD(name) WorkloadKind name##_workload();
#include "sim/run/workloads/workloads.def"
#undef WORKLOAD

const std::vector<WorkloadKind>& workload_kinds() {
  static const std::vector<WorkloadKind> kAll = {
#define WORKLOAD(name) name##_workload(),
#include "sim/run/workloads/workloads.def"
#undef WORKLOAD
  };
  return kAll;
}

Workloads::Workloads(const Scenario& scenario, Machines& machines, Violations& violations,
                     const Simulation* simulation)
    : errors_(scenario, machines, violations,
              simulation == nullptr ? nullptr : &simulation->usability),
      operations_(machines, errors_),
      step_queue_(scenario, machines, violations),
      context_{scenario, machines, violations, operations_, errors_, simulation, &step_queue_} {
  if (simulation != nullptr) {
    simulation->injector.on_fault([this](const Fault& fault, const Host*, bool lasts) {
      auto end = errors_.note_fault(fault.kind);
      if (!lasts) end();
      return end;
    });
  } else {
    for (const Fault& fault : timed_faults(scenario)) errors_.note_fault(fault.kind);
  }
  for (const WorkloadKind& kind : workload_kinds())
    if (kind.is_in(scenario) && (simulation != nullptr || kind.on_real_servers))
      entries_.push_back({&kind, kind.make(context_)});
}

void Workloads::notify_workloads(void (WorkloadRun::*phase)()) {
  for (const Entry& entry : entries_) (*entry.run.*phase)();
}

std::vector<Workloads::Step> Workloads::starting() {
  std::vector<Step> steps;
  steps.reserve(2 * entries_.size());
  for (const auto& [kind, run] : entries_)
    steps.push_back({fmt::format("{} were set up", kind->name), kWorkloadStartsWithin,
                     [&run] { run->set_up(); }, [&run] { return run->is_set_up(); }});
  for (const auto& [kind, run] : entries_)
    steps.push_back({fmt::format("{} had started", kind->name), kWorkloadStartsWithin, [] {},
                     [&run] { return run->started(); }});
  steps[entries_.size()].begin = [this] { notify_workloads(&WorkloadRun::start); };
  return steps;
}

void Workloads::stop_early() {
  cut_short_ = context_.machines.now();
  faults_end();
  notify_workloads(&WorkloadRun::stop);
}

bool Workloads::lack_operations() const {
  return std::ranges::any_of(entries_,
                             [](const Entry& entry) { return entry.run->lacks_operations(); });
}

bool Workloads::has_lost_data() const {
  return std::ranges::any_of(entries_,
                             [](const Entry& entry) { return entry.run->has_lost_data(); });
}

std::vector<Workloads::Step> Workloads::stopping() {
  const auto stop = [this] {
    has_stopped_ = true;
    notify_workloads(&WorkloadRun::stop);
  };
  const auto ended = [this] {
    return std::ranges::all_of(entries_, [](const Entry& entry) { return entry.run->ended(); });
  };
  // On full disks a writer waits anew whenever a part of its space comes back.
  const Duration for_space = context_.scenario.aging.full_in > 0 ? 2 * waits::kSpaceSilence : 0s;
  // A program ends with mirrors of its bucket, which take minutes on a slow network.
  const Duration for_mirrors = context_.scenario.backup_every > 0s ? 600s : 0s;
  return {
      {"the last operations ended", kWorkloadEndsWithin + for_space + for_mirrors, stop, ended}};
}

std::optional<Violation> Workloads::unsettled() const {
  for (const Entry& entry : entries_)
    if (auto violation = entry.run->unsettled()) return violation;
  return std::nullopt;
}

std::vector<Workloads::Step> Workloads::verifying() {
  std::vector<Step> steps;
  steps.reserve(entries_.size());
  for (const auto& [kind, run] : entries_ | std::views::reverse)
    steps.push_back({std::string(kind->verifies), kind->verified_within, [&run] { run->verify(); },
                     [&run] { return run->verified(); }});
  return steps;
}

void Workloads::find_violations(const RunEvidence& evidence) {
  step_queue_.find_violations();
  for (const Entry& entry : entries_) entry.run->find_violations(evidence);
  const Expectation& expect = context_.scenario.expect;
  const std::vector<Sample> all = samples();
  errors_.judge_durations(all, evidence.commands != nullptr ? copy_passes(*evidence.commands)
                                                            : std::vector<CopyPass>());
  if (has_stopped_ && cut_short_ == kNever)
    check_operations(all, expect.operations_min, context_.violations);
  if (expect.write_gap_max)
    check_write_gap(all, std::min(Instant(loads_until(context_.scenario)), cut_short_),
                    *expect.write_gap_max, context_.violations);
}

// Adds all workloads' counters to `tally`, with zeros for the workloads that this run lacks.
void Workloads::count(Tally& tally) const {
  for (const WorkloadKind& kind : workload_kinds())
    for (const std::string_view figure : kind.figures) tally.emplace(figure, 0);
  for (const Entry& entry : entries_) entry.run->count(tally);
  const std::vector<Sample> all = samples();
  errors_.count(tally);
  tally["client_operations"] = all.size();
  tally["client_operations.done"] =
      static_cast<uint64_t>(std::ranges::count(all, Sample::End::kDone, &Sample::end));
}

std::vector<Sample> Workloads::samples() const {
  std::vector<Sample> all;
  for (const Entry& entry : entries_) entry.run->sample(all);
  operations_.sample(all);
  return all;
}

void Workloads::record(Recording& recording) const {
  for (const Entry& entry : entries_) entry.run->record(recording);
  operations_.record(recording);
}

}  // namespace dogfs::sim
