#pragma once
// ExploreReport: counts the trials of an exploration, saves the first failure of each cause as a
// scenario, and prints what was covered. The arguments of the constructor outlive it.

#include <array>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include "sim/explore/exploration.h"
#include "tools/sim/selected_run.h"

namespace dogfs::tool {

class Output;

class ExploreReport {
 public:
  // `subject` has the seed. Failures are saved in `directory`.
  ExploreReport(Output& output, const sim::Exploration& exploration, const SelectedRun& subject,
                std::filesystem::path directory);

  // Announces a round: the trials that have `faults` strikes, 1 or 2.
  void plan(size_t faults, uint64_t trials);
  void note_points(const sim::MergedPoints& points);
  // Fails if the scenario of a failure cannot be written.
  Result<void> add(const sim::Trial& trial, const std::vector<sim::Violation>& violations);
  void show_progress();
  // Prints the summary, and sets the exit code. `rest` says how the remaining trials can be run.
  void finish(std::string_view rest);

 private:
  struct Round {
    uint64_t planned = 0;
    uint64_t tried = 0;
    uint64_t failed = 0;
  };

  Result<void> save(const sim::Trial& trial, const sim::Violation& violation);

  Output& output_;
  const sim::Exploration& exploration_;
  const SelectedRun& subject_;
  const std::filesystem::path directory_;
  uint64_t points_ = 0;
  uint64_t points_kept_ = 0;
  std::array<Round, 2> rounds_;
  size_t round_ = 0;
  std::map<std::string, uint64_t> causes_;
  std::chrono::steady_clock::time_point told_ = std::chrono::steady_clock::now();
};

}  // namespace dogfs::tool
