#include "tools/sim/campaign/campaign_report.h"

#include <algorithm>
#include <map>
#include <span>

#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "core/base/words.h"
#include "sim/run/runner/floors.h"
#include "sim/run/runner/gaps.h"
#include "sim/shrink/cause.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/settings/text_file.h"
#include "tools/dogfs/cli/system_error.h"
#include "tools/sim/failures/failure.h"
#include "tools/sim/failures/shrinking.h"
#include "tools/sim/run_report.h"

namespace dogfs::tool {
namespace {

constexpr size_t kSeedsShownMax = 8;
constexpr size_t kCausesShrunkMax = 10;

struct FailureGroup {
  std::string cause;
  sim::Violation violation;  // the violation of the group's first seed
  std::vector<uint64_t> seeds;
};

// Groups the failed seeds by cause, the largest group first.
std::vector<FailureGroup> group_failures(const Ledger& ledger) {
  std::vector<FailureGroup> groups;
  for (const auto& [seed, entry] : ledger.seeds()) {
    sim::RunResult result;
    result.violations = entry.violations;
    const auto violation = choose_violation(result, ledger.terms()->mutant, "");
    if (!violation) continue;
    const std::string cause = sim::cause_of(*violation);
    auto group = std::ranges::find(groups, cause, &FailureGroup::cause);
    if (group == groups.end()) group = groups.insert(group, {cause, *violation, {}});
    group->seeds.push_back(seed);
  }
  std::ranges::sort(groups, {}, [](const auto& group) {
    return std::pair(-std::ssize(group.seeds), group.seeds.front());
  });
  return groups;
}

// Returns the name of the shrunk scenario's file. A file from an earlier report is kept if it
// still fails.
Result<std::string> shrink_group(Output& output, const SelectedRun& subject,
                                 const FailureGroup& group, const CampaignReport& report) {
  const std::string oracle(sim::oracle_name(group.violation.oracle));
  std::string file = report.directory / fmt::format("{}-{}.json", oracle, *subject.seed);
  if (file_exists(file) &&
      find_failure({.file = file, .seed = {}, .mutant = subject.mutant}, oracle))
    return file;
  TRY(failing, find_failure(subject, oracle));
  const std::string unfinished = file + ".unfinished";
  TRY_VOID(
      shrink_to_file(output, {subject, unfinished, report.workers, report.shrink_budget}, failing));
  std::error_code error;
  std::filesystem::rename(unfinished, file, error);
  if (error) return fail_errno(error.value(), file);
  return file;
}

void report_group(Output& output, SelectedRun subject, const FailureGroup& group,
                  const CampaignReport& report) {
  subject.seed = group.seeds.front();
  const auto shown = std::span(group.seeds).first(std::min(group.seeds.size(), kSeedsShownMax));
  output.line(fmt::format("\n{}: {}\n  {} {}{}", counted(group.seeds.size(), "seed"), group.cause,
                          singular_or_plural(group.seeds.size(), "seed", "seeds"),
                          fmt::join(shown, ", "),
                          shown.size() < group.seeds.size() ? ", ..." : ""));
  output.line(fmt::format("  {}\n  replay it: {}", describe(group.violation),
                          subject.command("replay", *subject.seed)));
  nlohmann::json out = {{"type", "cause"},
                        {"cause", group.cause},
                        {"seeds", group.seeds},
                        {"text", group.violation.text}};
  if (!report.shrink_budget.is_zero()) {
    const auto file = shrink_group(output, subject, group, report);
    out[file ? "shrunk" : "not_shrunk"] = file ? *file : file.error().message;
    output.line(file ? "  shrunk: " + *file : "  not shrunk: " + file.error().message);
  }
  output.object(out);
}

// Returns how many gaps fail the campaign.
size_t report_gaps(Output& output, const Totals& totals) {
  size_t unexcused = 0;
  std::map<std::string, std::vector<std::string>> excused;  // by the reason
  for (const auto& [figure, excuse] : sim::find_gaps(totals.figures)) {
    unexcused += excuse.empty() ? 1 : 0;
    output.object({{"type", "gap"}, {"figure", figure}, {"excuse", excuse}});
    if (excuse.empty())
      output.line("never met: " + figure);
    else
      excused[std::string(excuse)].push_back(figure);
  }
  for (const auto& [excuse, figures] : excused) {
    const std::string more =
        figures.size() > 1 ? fmt::format(" and {} more", figures.size() - 1) : "";
    output.line(fmt::format("never met: {}{}; excused: {}", figures.front(), more, excuse));
  }
  if (unexcused > 0)
    output.line(fmt::format("{} without an excuse; such a gap fails a campaign of {} seeds or more",
                            counted(unexcused, "gap"), sim::kGapSeedsMin));
  return totals.seeds >= sim::kGapSeedsMin ? unexcused : 0;
}

}  // namespace

Result<void> report_campaign(Output& output, const Ledger& ledger, const CampaignReport& report) {
  const CampaignParameters& terms = *ledger.terms();
  SelectedRun subject{.file = {}, .seed = {}, .mutant = terms.mutant};
  const std::vector<FailureGroup> groups = group_failures(ledger);
  // Write a local copy of the scenario, since the original file may be on another machine.
  if (!terms.scenario.empty() && !groups.empty()) {
    subject.file = report.directory / "runs-scenario.json";
    TRY_VOID(replace_file(subject.file, terms.scenario));
  }
  uint64_t failed = 0;
  for (size_t i = 0; i < groups.size(); ++i) {
    failed += groups[i].seeds.size();
    report_group(output, subject, groups[i],
                 i < kCausesShrunkMax ? report : CampaignReport{report.directory});
  }
  std::set<std::string> builds;
  for (const auto& [seed, entry] : ledger.seeds()) builds.insert(entry.build);
  uint64_t wanted = 0;
  std::vector<std::string> ranges;
  for (const SeedRange& range : ledger.ranges()) {
    wanted += range.size();
    ranges.push_back(fmt::format("{}..{}", range.first, range.last));
  }
  const uint64_t missing = wanted - std::min<uint64_t>(wanted, ledger.seeds().size());
  std::vector<std::string> bounds;
  if (terms.scenario.empty() && missing + failed == 0) {
    const Totals& totals = ledger.totals();
    for (const auto& missed : totals.coverage.missed_floors())
      bounds.push_back(sim::describe(missed));
    for (const auto& figure : sim::above_ceilings(totals.figures, totals.seeds))
      bounds.push_back(fmt::format("{} is {}, above its ceiling of {}", figure.figure,
                                   figure.reached, figure.allowed));
  }
  const size_t gaps =
      terms.scenario.empty() && missing == 0 ? report_gaps(output, ledger.totals()) : 0;
  const bool ok = failed + missing + gaps + bounds.size() == 0;
  const auto shares = sim::promised_shares(ledger.totals().figures);
  output.object({{"type", "campaign"},
                 {"ok", ok},
                 {"seeds", ledger.seeds().size()},
                 {"failed", failed},
                 {"causes", groups.size()},
                 {"missing", missing},
                 {"failing_gaps", gaps},
                 {"builds", builds.size()},
                 {"judged_percent", shares_json(shares.value_or(sim::PromisedShares()))},
                 {"notes", ledger.totals().notes},
                 {"out_of_bounds", bounds}});
  if (!groups.empty()) output.line("");
  for (const std::string& line : bounds) output.line(line);
  for (const auto& [note, seeds] : ledger.totals().notes)
    output.line(fmt::format("note: {} in {}", note, counted(seeds, "passing seed")));
  if (shares) output.line(shares->text());
  if (builds.size() > 1)
    output.line(fmt::format("The seeds ran on {} different builds.", builds.size()));
  output.line(fmt::format("seeds {}: {} passed, {} failed{}{}", fmt::join(ranges, ", "),
                          ledger.seeds().size() - failed, failed,
                          groups.empty() ? "" : " for " + counted(groups.size(), "cause"),
                          missing > 0 ? fmt::format(", {} have not run", missing) : ""));
  if (!ok) output.set_exit_code(kFailed);
  return {};
}

}  // namespace dogfs::tool
