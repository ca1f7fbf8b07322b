#include "tools/sim/selected_run.h"

#include <algorithm>

#include "net/limits/cores.h"
#include "sim/mutants/mutants.h"
#include "sim/run/runner/swarm/swarm.h"
#include "tools/client/shell_word.h"
#include "tools/dogfs/cli/command.h"
#include "tools/sim/seed_runs.h"
#include "tools/staging/scenario_file.h"

namespace dogfs::tool {

void SelectedRun::add_options(Command& command) {
  command
      .argument("scenario", file, "A scenario file; without one, the seed generates a scenario", "")
      .number("--seed", seed, "The seed; a file may name its own")
      .option("--mutant", mutant, "Enable this mutant, such as M5 (needs the mutants build)");
}

Result<sim::Reproducer> SelectedRun::load() const {
  TRY_VOID(check_mutant(mutant));
  if (file.empty() && !seed)
    return fail(Code::kInvalid, "no run is named: give --seed N, a scenario file, or both");
  if (file.empty()) return sim::Reproducer{sim::draw_scenario(*seed), *seed};
  TRY(scenario, read_scenario(file));
  const std::optional<uint64_t> chosen = seed ? seed : scenario.seed;
  if (!chosen) return fail(Code::kInvalid, "{} names no seed: give --seed N", file);
  return sim::Reproducer{std::move(scenario), *chosen};
}

std::string SelectedRun::command(std::string_view name, uint64_t with_seed) const {
  std::string text = fmt::format("dogfs sim {}", name);
  if (!file.empty()) text += " " + as_shell_word(file.starts_with('-') ? "./" + file : file);
  text += fmt::format(" --seed {}", with_seed);
  return mutant.empty() ? text : text + " --mutant " + mutant;
}

Result<void> check_mutant_name(const std::string& mutant) {
  if (mutant.empty() || mutant == sim::canary().id ||
      std::ranges::count(sim::mutants(), mutant, &sim::Mutant::id) > 0)
    return {};
  return fail(Code::kInvalid,
              "there is no mutant {:?}; in the source, the files in sim/mutants list them", mutant);
}

Result<void> check_mutant(const std::string& mutant) {
  TRY_VOID(check_mutant_name(mutant));
  if (!mutant.empty() && !kBugsCanBePlanted)
    return fail(
        Code::kInvalid,
        "this build has no mutants; make one that has: tools/build mutants dogfs dogfs-sim");
  return {};
}

uint32_t workers_for(std::optional<uint64_t> jobs) {
  constexpr uint64_t kWorkersMax = 1024;
  if (jobs.value_or(0) > 0) return static_cast<uint32_t>(std::min(*jobs, kWorkersMax));
  return net::usable_cores();
}

}  // namespace dogfs::tool
