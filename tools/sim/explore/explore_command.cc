#include "tools/sim/explore/explore_command.h"

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include <nlohmann/json.hpp>

#include "core/base/digest.h"
#include "sim/explore/exploration.h"
#include "sim/run/scenario/format/scenario_json.h"
#include "sim/shrink/cause.h"
#include "tools/dogfs/cli/command.h"
#include "tools/dogfs/cli/output.h"
#include "tools/sim/campaign/campaign_part.h"
#include "tools/sim/campaign/ledger.h"
#include "tools/sim/explore/explore_report.h"
#include "tools/sim/failures/shrink_budget.h"
#include "tools/sim/failures/shrinking.h"
#include "tools/sim/guarded_runs.h"
#include "tools/staging/scenario_file.h"

namespace dogfs::tool {
namespace {

// With more, the plan alone would take gigabytes.
constexpr size_t kDoubleFaultsMax = 2'000'000;

struct ExploreRequest {
  SelectedRun subject;
  std::string directory = "explored";
  std::string part;
  bool from_zero = false;
  bool only_single = false;
  bool all_points = false;
  bool lists_points = false;
  std::optional<std::string> time;
  std::optional<uint64_t> jobs;
};

RunLine run_trial(const sim::Exploration& exploration, const SelectedRun& subject,
                  const sim::Trial& trial, bool lists_points) {
  sim::PointMerger merger = exploration.merger_for(trial);
  sim::RunOptions options;
  options.points_from_step = exploration.first_step();
  if (lists_points) options.on_point = [&merger](const sim::SeenPoint& seen) { merger.add(seen); };
  const sim::Reproducer capsule{exploration.scenario_of(trial), subject.seed.value_or(1)};
  const RunLine whole = run_capsule(capsule, subject.mutant, std::move(options));
  RunLine line{.result = {}, .points = merger.points()};
  line.result.violations = whole.result.violations;
  // Up to its last strike, a trial repeats the run that has listed the point.
  const size_t added = capsule.scenario.steps.size() - exploration.scenario_of({}).steps.size();
  for (size_t i = exploration.first_step(); i < exploration.first_step() + added; ++i)
    if (const auto& error = whole.result.steps[i].error; error && error->is(Code::kDeadline))
      line.result.violations.push_back({sim::Oracle::kDeterminism, error->message});
  return line;
}

// Runs the trials that the ledger lacks. The ledger takes a trial's number for its seed.
class Explorer {
 public:
  Explorer(Output& output, const ExploreRequest& request, sim::Exploration& exploration,
           const std::filesystem::path& directory)
      : request_(request),
        exploration_(exploration),
        directory_(directory),
        report_(output, exploration, request.subject, directory) {}

  Result<void> run(const sim::MergedPoints& points, const CampaignPart& part,
                   RunDeadline deadline) {
    deadline_ = deadline;
    TRY_VOID(open_ledger(part));
    report_.note_points(points);
    const std::vector<sim::Trial> singles = exploration_.single_faults(points);
    // The single faults give the plan of the double faults, so then each part runs them all.
    TRY_VOID(run_round(singles, 1, request_.only_single ? part : CampaignPart()));
    if (!request_.only_single && recoveries_.size() == singles.size()) {
      std::vector<sim::Trial> doubles;
      for (const auto& [index, recovery] : recoveries_) {
        std::ranges::move(exploration_.double_faults(singles[index], recovery),
                          std::back_inserter(doubles));
        if (doubles.size() > kDoubleFaultsMax)
          return fail(Code::kTooLarge,
                      "there are more than {} double faults; shorten the scenario, or give "
                      "--single",
                      kDoubleFaultsMax);
      }
      first_number_ = singles.size();
      TRY_VOID(run_round(doubles, 2, part));
    }
    report_.finish(part.of > 1 ? "when all parts have ended, the same command without --part gives "
                                 "the verdict"
                               : "the same command goes on from here");
    return {};
  }

 private:
  Result<void> open_ledger(const CampaignPart& part) {
    TRY(build, this_build());
    build_ = std::move(build);
    TRY_VOID(file_.open(directory_, part.name()));
    TRY_VOID(ledger_.read(directory_));
    return file_.write(CampaignParameters{
        sim::format_scenario(exploration_.scenario_of({})), request_.subject.mutant, {}});
  }

  Result<void> run_round(const std::vector<sim::Trial>& trials, size_t faults,
                         const CampaignPart& part) {
    report_.plan(faults, trials.size());
    std::vector<size_t> due;
    for (size_t index = 0; index < trials.size(); ++index) {
      const auto known = ledger_.seeds().find(first_number_ + index);
      if (known != ledger_.seeds().end() && !known->second.was_interrupted() &&
          (faults == 2 || request_.only_single || has_recovery(index, known->second)))
        TRY_VOID(report_.add(trials[index], known->second.violations));
      else if (part.has(index))
        due.push_back(index);
    }
    Result<void> kept;
    const bool lists_points = faults == 1 && !request_.only_single;
    TRY_VOID(run_guarded(
        {workers_for(request_.jobs), due.size(), deadline_},
        [&](uint64_t number) {
          return run_trial(exploration_, request_.subject, trials[due[number]], lists_points);
        },
        [&](uint64_t number, RunLine line) {
          kept = keep(due[number], trials[due[number]], std::move(line));
          return kept.has_value();
        }));
    return kept;
  }

  // A single fault that has run with --single has left no points.
  bool has_recovery(size_t index, const Ledger::Entry& entry) {
    if (entry.violations.empty() && entry.points.seen == 0) return false;
    recoveries_[index] = entry.points;
    return true;
  }

  Result<void> keep(size_t index, const sim::Trial& trial, RunLine line) {
    line.result.seed = first_number_ + index;
    if (!line.result.ok()) line.points = {};
    TRY_VOID(file_.write(line, {std::chrono::system_clock::now().time_since_epoch() / 1ms, build_,
                                line.result.violations}));
    if (trial.size() == 1) recoveries_[index] = std::move(line.points);
    TRY_VOID(report_.add(trial, line.result.violations));
    report_.show_progress();
    return {};
  }

  const ExploreRequest& request_;
  sim::Exploration& exploration_;
  const std::filesystem::path directory_;
  ExploreReport report_;
  std::string build_;
  Ledger ledger_{[this](uint64_t, const Ledger::Entry& entry) { return entry.build == build_; }};
  LedgerFile file_;
  RunDeadline deadline_;
  uint64_t first_number_ = 0;                       // of the trials of this round
  std::map<size_t, sim::MergedPoints> recoveries_;  // by the index of the single fault
};

// Each plan has a directory of its own, so a changed scenario starts anew.
std::filesystem::path directory_of(const ExploreRequest& request, const sim::Scenario& scenario) {
  Digest digest;
  digest.add(fmt::format("{} {} {} {}", sim::format_scenario(scenario), *request.subject.seed,
                         request.subject.mutant, request.all_points));
  return std::filesystem::path(request.directory) /
         fmt::format("{}-{:08x}", std::filesystem::path(request.subject.file).stem().string(),
                     static_cast<uint32_t>(digest.value()));
}

void print_points(Output& output, const sim::MergedPoints& points) {
  for (const auto& [point, at, step, state] : points.kept) {
    output.object({{"type", "point"},
                   {"at_ns", at.time_since_epoch().count()},
                   {"node", point.node},
                   {"to", point.to},
                   {"event", point.event},
                   {"nth", point.nth}});
    const std::chrono::duration<double> seconds = at.time_since_epoch();
    output.line(fmt::format("{:10.6f}  {}", seconds.count(), describe(point)));
  }
}

Result<void> run_explore(Output& output, const ExploreRequest& given) {
  ExploreRequest request = given;
  SelectedRun& subject = request.subject;
  TRY(part, CampaignPart::parse(request.part, request.from_zero));
  TRY(budget, ShrinkBudget::parse({}, request.time));
  RunDeadline deadline;
  if (budget.time) deadline = std::chrono::steady_clock::now() + *budget.time;
  TRY_VOID(check_mutant(subject.mutant));
  TRY(scenario, read_scenario(subject.file));
  subject.seed = subject.seed.value_or(scenario.seed.value_or(1));
  TRY_VOID(check_seed_fits_file(*subject.seed));
  TRY(exploration, sim::Exploration::of(scenario, !request.all_points));
  TRY(calm, run_guarded([&] { return run_trial(exploration, subject, {}, true); }));
  if (!calm.result.ok())
    return fail(Code::kPrecondition, "{} fails without any further fault: {}; see {}", subject.file,
                describe(gravest_first(calm.result.violations).front()),
                subject.command("replay", *subject.seed));
  if (calm.points.kept.size() > sim::kPointsKeptMax)
    return fail(Code::kTooLarge, "{} has more than {} points; shorten it, or set explore_from",
                subject.file, sim::kPointsKeptMax);
  if (request.lists_points) {
    print_points(output, calm.points);
    return {};
  }
  return Explorer(output, request, exploration, directory_of(request, scenario))
      .run(calm.points, part, deadline);
}

}  // namespace

void add_explore_command(CLI::App& app, Output& output) {
  const auto request = std::make_shared<ExploreRequest>();
  Command command(app, "explore", "Try each fault at each message and disk write of a scenario");
  output.add_json_option(command.app());
  command.argument("scenario", request->subject.file, "A short scenario file")
      .number("--seed", request->subject.seed, "The seed [default: the file's own seed, or 1]")
      .flag("--single", request->only_single, "Try no second fault during the recovery")
      .flag("--all", request->all_points, "Also try the points and trials that are like others")
      .flag("--points", request->lists_points, "Only list the points")
      .option("--time", request->time, "Stop after this time; the same command goes on later")
      .option("--dir", request->directory, "Directory for the results [default: explored]")
      .option("--part", request->part, "Only this part of the trials, such as 2/8")
      .flag("--from-zero", request->from_zero, "Count --part from 0, as Kubernetes does")
      .option("--mutant", request->subject.mutant, "Enable this mutant (needs the mutants build)")
      .number("--jobs", request->jobs, "Worker processes; 0: one per processor")
      .on_run(command_callback(output, request, run_explore));
}

}  // namespace dogfs::tool
