#include "tools/sim/campaign/campaign_command.h"

#include <memory>
#include <set>

#include <fmt/ranges.h>
#include <nlohmann/json.hpp>
#include <unistd.h>

#include "core/base/words.h"
#include "sim/run/scenario/format/scenario_json.h"
#include "tools/dogfs/cli/command.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/text/quantity.h"
#include "tools/sim/campaign/campaign_part.h"
#include "tools/sim/campaign/campaign_report.h"
#include "tools/sim/guarded_runs.h"
#include "tools/sim/selected_run.h"
#include "tools/staging/scenario_file.h"

namespace dogfs::tool {
namespace {

struct CampaignRequest {
  std::string file;
  std::string directory = "campaign";
  std::string seeds;
  std::string part;
  bool from_zero = false;
  std::string mutant;
  std::optional<uint64_t> shrink_runs;
  std::optional<std::string> shrink_time;
  std::optional<uint64_t> jobs;
  std::vector<std::string> merged;
};

// Shows progress: one updating line on a terminal, and otherwise a new line each minute.
class CampaignProgress {
 public:
  CampaignProgress(Output& output, uint64_t seeds) : output_(output), seeds_(seeds) {}

  void add(const sim::RunResult& result) {
    ++done_;
    for (const auto& [note, runs] : result.service.misses)
      if (notes_.insert(note).second) output_.note(fmt::format("seed {}: {}", result.seed, note));
    if (!result.ok()) {
      ++failed_;
      output_.line(fmt::format("seed {} FAILED: {}", result.seed,
                               sim::oracle_name(gravest_first(result.violations).front().oracle)));
    }
    const auto now = std::chrono::steady_clock::now();
    const auto left = static_cast<uint64_t>((now - began_) / done_ * (seeds_ - done_) / 1s);
    const std::string text = fmt::format("{} of {}, {} failed, about {} left", done_,
                                         counted(seeds_, "seed"), failed_, seconds_in_words(left));
    if (!output_.json() && ::isatty(STDERR_FILENO) == 1) return output_.show_progress(text);
    if (now - told_ < 1min) return;
    told_ = now;
    output_.object({{"type", "progress"},
                    {"done", done_},
                    {"seeds", seeds_},
                    {"failed", failed_},
                    {"seconds_left", left}});
    output_.line(text);
  }
  uint64_t failed() const { return failed_; }

 private:
  Output& output_;
  const uint64_t seeds_;
  const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
  std::chrono::steady_clock::time_point told_ = began_;
  std::set<std::string> notes_;  // about faults that did not go as the scenario says
  uint64_t done_ = 0;
  uint64_t failed_ = 0;
};

Result<CampaignReport> report_of(const CampaignRequest& request, const std::string& directory) {
  TRY(budget, ShrinkBudget::parse(request.shrink_runs, request.shrink_time));
  return CampaignReport{directory, workers_for(request.jobs), budget};
}

// Options that the command line omits keep the values with which the campaign began.
Result<CampaignParameters> campaign_parameters_of(const CampaignRequest& request,
                                                  const Ledger& ledger) {
  CampaignParameters terms = ledger.terms().value_or(CampaignParameters{{}, {}, {1, 1000}});
  if (!request.mutant.empty()) terms.mutant = request.mutant;
  TRY_VOID(check_mutant(terms.mutant));
  if (!request.seeds.empty()) {
    TRY(seeds, SeedRange::parse(request.seeds));
    terms.seeds = seeds;
  }
  if (!request.file.empty()) {
    TRY(scenario, read_scenario(request.file));
    terms.scenario = sim::format_scenario(scenario);
  }
  return terms;
}

// The part's seeds that have run only on other builds. Those that failed there come first.
std::vector<uint64_t> seeds_of_other_builds(const Ledger& ledger, const CampaignPart& part) {
  std::vector<uint64_t> seeds;
  for (const bool takes_failures : {true, false})
    for (const auto& [seed, has_failed] : ledger.rejected())
      if (has_failed == takes_failures && part.has(seed) && !ledger.seeds().contains(seed))
        seeds.push_back(seed);
  return seeds;
}

// Returns how many seeds have failed.
Result<uint64_t> run_part(Output& output, const SeedRunsOptions& options,
                          const std::vector<SeedRange>& ranges, const CampaignPart& part,
                          const std::string& build, Ledger& ledger, LedgerFile& file) {
  std::vector<uint64_t> seeds = seeds_of_other_builds(ledger, part);
  if (!seeds.empty())
    output.line(
        fmt::format("{} ran on another build, and will run again", counted(seeds.size(), "seed")));
  uint64_t failed_before = 0;
  for (const SeedRange& range : ranges) {
    for (uint64_t i = 0; i < range.size(); ++i) {
      const uint64_t seed = range.first + i;
      const auto known = ledger.seeds().find(seed);
      const bool has_run = known != ledger.seeds().end();
      if (!part.has(seed) || (!has_run && ledger.rejected().contains(seed))) continue;
      if (!has_run || known->second.was_interrupted())
        seeds.push_back(seed);
      else
        failed_before += known->second.violations.empty() ? 0 : 1;
    }
  }
  output.line(fmt::format("{} to run on {}", counted(seeds.size(), "seed"),
                          counted(options.workers, "worker")));
  CampaignProgress progress(output, seeds.size());
  Result<void> written;
  TRY_VOID(run_guarded(
      {options.workers, seeds.size()},
      [&](uint64_t number) { return run_seed(options, seeds[number]); },
      [&](uint64_t number, RunLine line) {
        line.result.seed = seeds[number];
        const Ledger::Entry entry{std::chrono::system_clock::now().time_since_epoch() / 1ms, build,
                                  line.result.violations};
        ledger.add(line, entry);
        progress.add(line.result);
        line.result.service.rows.clear();  // the verdict needs only the notes
        written = file.write(line, entry);
        return written.has_value();
      }));
  output.wipe_progress();
  TRY_VOID(written);
  return failed_before + progress.failed();
}

Result<void> run_campaign(Output& output, const CampaignRequest& request) {
  TRY(part, CampaignPart::parse(request.part, request.from_zero));
  TRY(report, report_of(request, request.directory));
  TRY(build, this_build());
  Ledger ledger([&](uint64_t, const Ledger::Entry& entry) { return entry.build == build; });
  if (auto read = ledger.read(request.directory); !read && !read.error().is(Code::kNotFound))
    return read;
  TRY(terms, campaign_parameters_of(request, ledger));
  TRY_VOID(ledger.merge_parameters(terms, request.directory));
  SeedRunsOptions options{
      .seeds = terms.seeds, .workers = report.workers, .scenario = {}, .mutant = terms.mutant};
  if (!terms.scenario.empty()) {
    TRY(scenario, sim::parse_scenario(terms.scenario, request.directory));
    options.scenario = std::move(scenario);
    options.service_table = true;
  }
  LedgerFile file;
  TRY_VOID(file.open(request.directory, part.name()));
  TRY_VOID(file.write(terms));
  const auto ranges = request.seeds.empty() ? ledger.ranges() : std::vector{terms.seeds};
  TRY(failed, run_part(output, options, ranges, part, build, ledger, file));
  if (request.part.empty()) return report_campaign(output, ledger, report);
  // Exit with 0 even if seeds failed, or a job runner would retry this part.
  output.object({{"type", "part"}, {"part", request.part}, {"failed", failed}});
  output.line(
      fmt::format("part {} is done, and {} failed; dogfs sim campaign merge gives the verdict",
                  request.part, counted(failed, "seed")));
  return {};
}

Result<void> merge_campaign(Output& output, const CampaignRequest& request) {
  TRY(report, report_of(request, request.merged.front()));
  Ledger all;
  for (const std::string& directory : request.merged) TRY_VOID(all.read(directory));
  // Reads again, so that floors and gaps count no figures of a run that was repeated later.
  Ledger ledger([&](uint64_t seed, const Ledger::Entry& entry) {
    return !all.seeds().contains(seed) || entry.time >= all.seeds().at(seed).time;
  });
  for (const std::string& directory : request.merged) TRY_VOID(ledger.read(directory));
  if (!ledger.terms())
    return fail(Code::kNotFound,
                "{} holds no runs of a campaign; name the directories that --dir named",
                fmt::join(request.merged, ", "));
  if (ledger.lines_skipped() > 0)
    output.note(
        fmt::format("skipped {} that could not be read", counted(ledger.lines_skipped(), "line")));
  return report_campaign(output, ledger, report);
}

}  // namespace

void add_campaign_command(CLI::App& app, Output& output) {
  const auto request = std::make_shared<CampaignRequest>();
  Command campaign(app, "campaign",
                   "Run many seeds, resume them, and shrink a failure of each cause");
  Command merge(campaign.app(), "merge", "Give the verdict on the parts of a campaign");
  campaign.may_have_subcommand()
      .argument("scenario", request->file, "A scenario file; without one, runs are randomised", "")
      .option("--dir", request->directory, "Directory for the results [default: campaign]")
      .option("--seeds", request->seeds,
              "First and last seed [default: the campaign's earlier range, or 1..1000]")
      .option("--part", request->part, "Only this part, such as 2/8; merge gives the verdict")
      .flag("--from-zero", request->from_zero, "Count --part from 0, as Kubernetes does")
      .option("--mutant", request->mutant, "Enable this mutant (needs the mutants build)")
      .on_run(command_callback(output, request, run_campaign));
  merge.arguments("directory", request->merged, "Of the parts; the first gets the shrunk scenarios")
      .on_run(command_callback(output, request, merge_campaign));
  for (Command* command : {&campaign, &merge}) {
    output.add_json_option(command->app());
    command->number("--jobs", request->jobs, "Worker processes; 0: one per processor")
        .number("--shrink-runs", request->shrink_runs,
                fmt::format("Runs for each cause; 0: do not shrink [default: {}]",
                            ShrinkBudget::kDefaultRuns))
        .option("--shrink-time", request->shrink_time, "Limit each cause by time instead");
  }
}

}  // namespace dogfs::tool
