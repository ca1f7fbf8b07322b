#pragma once
// SelectedRun: the run that a command is about, as its command line names it: a scenario file or a
// randomised run, a seed, and perhaps a mutant.

#include <cstdint>
#include <optional>
#include <string>

#include "core/base/error.h"
#include "sim/shrink/shrinker.h"

namespace dogfs::tool {

class Command;

struct SelectedRun {
  std::string file;  // empty: the scenario is generated from the seed
  std::optional<uint64_t> seed;
  std::string mutant;

  // FILE, --seed and --mutant. This outlives the command.
  void add_options(Command& command);
  // Loads the run. Without --seed, the file's seed is used. Errors: kNotFound, kInvalid.
  Result<sim::Reproducer> load() const;
  // "dogfs sim view small.json --seed 7 --mutant M5", to be pasted into a shell.
  std::string command(std::string_view name, uint64_t with_seed) const;
};

// kInvalid for a name that no mutant has. Empty is fine.
Result<void> check_mutant_name(const std::string& mutant);
// The same, and kInvalid in a build without mutants.
Result<void> check_mutant(const std::string& mutant);

// The worker count for --jobs. If it is 0 or absent, one worker per usable CPU.
uint32_t workers_for(std::optional<uint64_t> jobs);

}  // namespace dogfs::tool
