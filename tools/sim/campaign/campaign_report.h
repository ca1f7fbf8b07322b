#pragma once
// The final report of a multi-seed simulation: its failures by cause, a minimised scenario for each
// cause, the seeds that have not run, and the check of its coverage minimums.

#include <filesystem>

#include "tools/sim/campaign/ledger.h"
#include "tools/sim/failures/shrink_budget.h"

namespace dogfs::tool {

class Output;

struct CampaignReport {
  std::filesystem::path directory;  // receives the minimised failing scenarios
  uint32_t workers = 1;
  ShrinkBudget shrink_budget{.runs = 0};  // the limit per failure cause; zero disables shrinking
};

// Prints the report; `ledger.terms()` must be set. The exit code is 0 only if all seeds ran and
// passed.
Result<void> report_campaign(Output& output, const Ledger& ledger, const CampaignReport& report);

}  // namespace dogfs::tool
