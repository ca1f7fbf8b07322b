#include "tools/sim/explore/explore_report.h"

#include <utility>

#include <nlohmann/json.hpp>
#include <sys/resource.h>
#include <unistd.h>

#include "core/base/digest.h"
#include "core/base/words.h"
#include "sim/mutants/mutants.h"
#include "sim/run/scenario/format/scenario_json.h"
#include "sim/shrink/cause.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/settings/text_file.h"

namespace dogfs::tool {
namespace {

constexpr std::string_view kRoundNames[] = {"single", "double"};

uint64_t processor_seconds_of_workers() {
  rusage used{};
  ::getrusage(RUSAGE_CHILDREN, &used);
  return static_cast<uint64_t>(used.ru_utime.tv_sec + used.ru_stime.tv_sec);
}

}  // namespace

ExploreReport::ExploreReport(Output& output, const sim::Exploration& exploration,
                             const SelectedRun& subject, std::filesystem::path directory)
    : output_(output),
      exploration_(exploration),
      subject_(subject),
      directory_(std::move(directory)) {}

void ExploreReport::note_points(const sim::MergedPoints& points) {
  points_ = points.seen;
  points_kept_ = points.kept.size();
  output_.line(fmt::format("{}; {} left after merging those that are alike",
                           counted(points_, "point"), points_kept_));
}

void ExploreReport::plan(size_t faults, uint64_t trials) {
  round_ = faults - 1;
  rounds_.at(round_).planned = trials;
  output_.wipe_progress();
  output_.line(counted(trials, fmt::format("{} fault", kRoundNames[round_])) + " to try");
}

Result<void> ExploreReport::add(const sim::Trial& trial,
                                const std::vector<sim::Violation>& violations) {
  Round& round = rounds_.at(trial.size() - 1);
  ++round.tried;
  if (violations.empty()) return {};
  ++round.failed;
  const sim::Violation gravest = gravest_first(violations).front();
  return ++causes_[sim::cause_of(gravest)] == 1 ? save(trial, gravest) : Result<void>();
}

// The file's name follows from its text, so parts and later runs overwrite no other failure.
Result<void> ExploreReport::save(const sim::Trial& trial, const sim::Violation& violation) {
  sim::Scenario scenario = exploration_.scenario_of(trial);
  scenario.description = fmt::format("Explored from: {}. Here {}.", scenario.name, describe(trial));
  scenario.name = sim::broken_promise(violation);
  scenario.seed = subject_.seed;
  scenario.catches.clear();
  if (!subject_.mutant.empty() && subject_.mutant != sim::canary().id)
    scenario.catches = {subject_.mutant};
  const std::string text = sim::format_scenario(scenario);
  Digest digest;
  digest.add(text);
  const std::string file =
      directory_ / fmt::format("{}-{:08x}.json", sim::oracle_name(violation.oracle),
                               static_cast<uint32_t>(digest.value()));
  TRY_VOID(replace_file(file, text));
  const std::string replay =
      SelectedRun{file, {}, subject_.mutant}.command("replay", subject_.seed.value_or(1));
  output_.wipe_progress();
  output_.object({{"type", "failure"},
                  {"faults", describe(trial)},
                  {"oracle", sim::oracle_name(violation.oracle)},
                  {"text", violation.text},
                  {"file", file},
                  {"replay", replay}});
  output_.line(fmt::format("FAILED: {}\n  {}\n  {}", describe(trial), describe(violation), replay));
  return {};
}

// One updating line on a terminal, and otherwise a new line each minute.
void ExploreReport::show_progress() {
  if (output_.json()) return;
  const Round& round = rounds_.at(round_);
  const std::string text = fmt::format("{} of {} {} faults, {} failed", round.tried, round.planned,
                                       kRoundNames[round_], round.failed);
  if (::isatty(STDERR_FILENO) == 1) return output_.show_progress(text);
  if (const auto now = std::chrono::steady_clock::now(); now - told_ >= 1min) {
    told_ = now;
    output_.line(text);
  }
}

void ExploreReport::finish(std::string_view rest) {
  const auto& [singles, doubles] = rounds_;
  const uint64_t failed = singles.failed + doubles.failed;
  const bool complete = singles.tried == singles.planned && doubles.tried == doubles.planned;
  const uint64_t seconds = processor_seconds_of_workers();
  const auto json_of = [](const Round& round) {
    return nlohmann::json{
        {"planned", round.planned}, {"tried", round.tried}, {"failed", round.failed}};
  };
  output_.wipe_progress();
  output_.object({{"type", "explored"},
                  {"points", points_},
                  {"points_kept", points_kept_},
                  {"single_faults", json_of(singles)},
                  {"double_faults", json_of(doubles)},
                  {"causes", causes_.size()},
                  {"complete", complete},
                  {"cpu_seconds", seconds}});
  const auto share = [](const Round& round) {
    if (round.tried == round.planned) return std::to_string(round.tried);
    return fmt::format("{} of {} ({} %)", round.tried, round.planned,
                       100 * round.tried / round.planned);
  };
  output_.line(fmt::format("{}; {} single and {} double faults tried; {}; {} of CPU time",
                           counted(points_, "point"), share(singles), share(doubles),
                           failed == 0 ? "none broke a promise"
                                       : fmt::format("{} BROKE A PROMISE, from {}", failed,
                                                     counted(causes_.size(), "cause")),
                           seconds_in_words(seconds)));
  if (!complete) output_.line(rest);
  if (failed > 0) output_.set_exit_code(kFailed);
}

}  // namespace dogfs::tool
