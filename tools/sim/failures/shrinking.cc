#include "tools/sim/failures/shrinking.h"

#include <map>

#include <unistd.h>

#include "core/base/words.h"
#include "sim/mutants/mutants.h"
#include "sim/run/scenario/format/scenario_json.h"
#include "sim/shrink/cause.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/settings/text_file.h"
#include "tools/sim/guarded_runs.h"

namespace dogfs::tool {
namespace {

class WorkerCandidateRunner final : public sim::CandidateRunner {
 public:
  explicit WorkerCandidateRunner(const ShrinkSettings& shrinking) : shrinking_(shrinking) {
    if (shrinking.budget.time)
      deadline_ = std::chrono::steady_clock::now() + *shrinking.budget.time;
  }

  // Returns the failing candidate with the lowest index, whichever ends first. Later candidates are
  // not counted, so the result does not depend on the number of workers.
  std::optional<Verdict> first_failing(const std::vector<sim::Reproducer>& capsules,
                                       const sim::FailingRun& best) override {
    std::map<uint64_t, RunLine> ended;
    uint64_t next = 0;
    std::optional<Verdict> verdict;
    const auto told = [&](uint64_t number, RunLine line) {
      ended.emplace(number, std::move(line));
      for (; ended.contains(next) && !verdict; ++next) {
        ++runs_;
        sim::RunResult& result = ended.at(next).result;
        const auto violation = sim::find_same_promise(best.violation, result.violations);
        if (violation && !is_cut_off(result, best) && passes_unmutated(capsules[next]))
          verdict = Verdict{next, {capsules[next], std::move(result), *violation}};
      }
      return !verdict;
    };
    const auto make = [&](uint64_t number) {
      return run_capsule(capsules[number], shrinking_.subject.mutant,
                         {.trace = {}, .events_max = events_max(best)});
    };
    const uint64_t count = std::min<uint64_t>(capsules.size(), shrinking_.budget.runs - runs_);
    keep(run_guarded({shrinking_.workers, count, deadline_}, make, told));
    return verdict;
  }
  bool is_tired() const override {
    return !last_failure_ || runs_ >= shrinking_.budget.runs ||
           (deadline_ && std::chrono::steady_clock::now() >= *deadline_);
  }

  void keep(const Result<void>& done) {
    if (last_failure_) last_failure_ = done;
  }
  const Result<void>& worker_error() const { return last_failure_; }
  uint64_t runs() const { return runs_; }

 private:
  // The event limit for a candidate: a run much longer than the best so far is no improvement.
  static uint64_t events_max(const sim::FailingRun& best) {
    constexpr uint64_t kSpareEvents = 300'000;
    const uint64_t usual = sim::RunOptions().events_max;
    return best.result.events == 0 ? usual : std::min(usual, 2 * best.result.events + kSpareEvents);
  }
  static bool is_cut_off(const sim::RunResult& result, const sim::FailingRun& best) {
    return result.events >= events_max(best) && events_max(best) < sim::RunOptions().events_max;
  }
  bool passes_unmutated(const sim::Reproducer& capsule) {
    if (shrinking_.subject.mutant.empty()) return true;
    bool passes = false;
    keep(run_guarded(
        {.deadline = deadline_}, [&](uint64_t) { return run_capsule(capsule, ""); },
        [&](uint64_t, const RunLine& line) { return passes = line.result.ok(); }));
    return passes;
  }

  const ShrinkSettings& shrinking_;
  RunDeadline deadline_;
  Result<void> last_failure_;
  uint64_t runs_ = 0;  // of candidates; the control runs without the mutant are free
};

Result<void> write_scenario(const ShrinkSettings& shrinking, const sim::FailingRun& finding,
                            const sim::Reproducer& origin) {
  const std::string& mutant = shrinking.subject.mutant;
  sim::Scenario scenario = finding.capsule.scenario;
  scenario.name = sim::broken_promise(finding.violation);
  scenario.description =
      shrinking.subject.file.empty()
          ? fmt::format("Shrunk from the randomised run of seed {}.", origin.seed)
          : fmt::format("Shrunk from seed {} of: {}", origin.seed, origin.scenario.name);
  scenario.seed = finding.capsule.seed;
  scenario.catches.clear();
  if (!mutant.empty() && mutant != sim::canary().id) scenario.catches = {mutant};
  return replace_file(shrinking.file, sim::format_scenario(scenario));
}

}  // namespace

Result<void> check_seed_fits_file(uint64_t seed) {
  if (seed <= INT64_MAX) return {};
  return fail(Code::kInvalid, "a scenario file cannot name a seed above {}; take a smaller seed",
              INT64_MAX);
}

Result<ShrinkOutcome> shrink_to_file(Output& output, const ShrinkSettings& shrinking,
                                     const sim::FailingRun& failing) {
  TRY_VOID(check_seed_fits_file(failing.capsule.seed));
  TRY_VOID(write_scenario(shrinking, failing, failing.capsule));
  WorkerCandidateRunner judge(shrinking);
  sim::FailingRun smallest = sim::shrink(failing, judge, [&](const sim::FailingRun& best) {
    judge.keep(write_scenario(shrinking, best, failing.capsule));
    if (output.json() || ::isatty(STDERR_FILENO) == 0) return;
    output.show_progress(fmt::format(
        "shrinking: {}, {}, after {}",
        counted(sim::timed_faults(best.capsule.scenario).size(), "fault"),
        counted(sim::operations_of(best.result), "operation"), counted(judge.runs(), "run")));
  });
  output.wipe_progress();
  TRY_VOID(judge.worker_error());
  return ShrinkOutcome{std::move(smallest), judge.runs(), !judge.is_tired()};
}

}  // namespace dogfs::tool
