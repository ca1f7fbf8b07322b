#pragma once
// The final report of a campaign: its failures by cause, a shrunk scenario for each cause, the
// seeds that are still missing, and the floors of its figures.

#include <filesystem>

#include "tools/sim/campaign/ledger.h"
#include "tools/sim/failures/shrink_budget.h"

namespace dogfs::tool {

class Output;

struct CampaignReport {
  std::filesystem::path directory;  // for the shrunk scenarios
  uint32_t workers = 1;
  ShrinkBudget shrink_budget{.runs = 0};  // for each cause; zero: none is shrunk
};

// `ledger` must have its terms. Sets a failing exit code unless all seeds have run and passed.
Result<void> report_campaign(Output& output, const Ledger& ledger, const CampaignReport& report);

}  // namespace dogfs::tool
