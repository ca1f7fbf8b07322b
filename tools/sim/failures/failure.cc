#include "tools/sim/failures/failure.h"

#include <algorithm>

#include "sim/mutants/mutants.h"
#include "sim/shrink/cause.h"
#include "tools/sim/guarded_runs.h"

namespace dogfs::tool {

std::optional<sim::Violation> choose_violation(const sim::RunResult& result,
                                               const std::string& mutant,
                                               const std::string& oracle) {
  const auto planted = std::ranges::find(sim::mutants(), mutant, &sim::Mutant::id);
  const auto rank = [&](const sim::Violation& violation) {
    const bool meant = planted != sim::mutants().end() &&
                       std::ranges::count(planted->oracles, violation.oracle) > 0;
    return std::tuple(!oracle.empty() && oracle != sim::oracle_name(violation.oracle),
                      sim::is_shortfall(violation), !meant, violation.when.value_or(kNever));
  };
  const auto best = std::ranges::min_element(result.violations, {}, rank);
  if (best == result.violations.end() || std::get<0>(rank(*best))) return std::nullopt;
  return *best;
}

Result<sim::FailingRun> find_failure(const SelectedRun& subject, const std::string& oracle) {
  TRY(capsule, subject.load());
  TRY(line, run_guarded([&] { return run_capsule(capsule, subject.mutant); }));
  if (line.result.ok()) {
    const auto& catches = capsule.scenario.catches;
    return fail(Code::kPrecondition, "seed {} passes, so there is no failure to follow; {}",
                capsule.seed,
                subject.mutant.empty() && !catches.empty()
                    ? fmt::format("the file is meant for --mutant {}", catches.front())
                    : "dogfs sim run finds seeds that fail");
  }
  const auto violation = choose_violation(line.result, subject.mutant, oracle);
  if (!violation)
    return fail(Code::kPrecondition,
                "seed {} breaks no promise of the oracle {:?}; try --oracle {}", capsule.seed,
                oracle, sim::oracle_name(line.result.violations.front().oracle));
  if (sim::is_shortfall(*violation))
    return fail(
        Code::kPrecondition,
        "seed {} fails because it does too little, as any smaller run would: {}. Look at it "
        "with: {} -o run.html",
        capsule.seed, describe(*violation), subject.command("view", capsule.seed));
  return sim::FailingRun{std::move(capsule), std::move(line.result), *violation};
}

}  // namespace dogfs::tool
