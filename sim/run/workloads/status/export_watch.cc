#include "sim/run/workloads/status/export_watch.h"

#include <vector>

#include <nlohmann/json.hpp>

#include "core/env/env.h"
#include "nodes/client/client.h"
#include "nodes/client/procedures/recovery/namespace_text.h"
#include "sim/check/groups/exported_names.h"
#include "sim/run/cluster/cluster.h"

namespace dogfs::sim {
namespace {

constexpr Duration kExportEvery = 5s;

// An operator imports the text, so the text must hold every field of every row.
void check_export_text(const WholeExport& exported, Violations& violations) {
  for (const metadata::ImportedRow& row : exported.rows) {
    const auto line = procedures::row_to_json(row);
    const auto back = line ? procedures::row_from_json(*line) : fail(line.error());
    if (back && back->key == row.key && back->value == row.value) continue;
    violations.add(Oracle::kInvariants, "the text of an export does not give a row back: {}",
                   back ? line->dump() : back.error().message);
    return;
  }
}

}  // namespace

Task<> ExportWatch::keep_exporting(OperatorClients clients) {
  for (; !stopping_; co_await clients.env.sleep(kExportEvery)) {
    KeptExport kept;
    // The frozen rows are in the memory of particular servers.
    if (!co_await errors_.watch("an export", clients.client.export_namespace(kept), {},
                                kEveryMetadataServer))
      continue;
    ++exports_;
    check_exported_names(kept.whole.rows, violations_);
    if (const uint64_t clock = census_.earliest_trash_clock();
        kept.whole.settings.trash_clock > clock)
      violations_.add(Oracle::kInvariants, "an export has the trash clock {}, and a group only {}",
                      kept.whole.settings.trash_clock, clock);
    if (!first_) first_ = kept.whole;
    last_ = std::move(kept.whole);
  }
  ended_ = true;
}

void ExportWatch::find_violations(const RunEvidence&) {
  const Random random = cluster_.world().random("imports");
  if (!first_) return;
  check_export_text(last_, violations_);
  try_import_into_groups(*first_, last_, random.fork("groups"), violations_);
  try_import_into_one_group(last_, random.fork("one group"), violations_);
}

void ExportWatch::count(Tally& tally) const {
  tally["exports_judged"] = exports_;
  tally["imports_judged"] = first_ ? 1 : 0;
  tally["imports_judged.unpartitioned"] = first_ && !cluster_.partitioned() ? 1 : 0;
}

WorkloadKind exports_workload() {
  return {.name = "the exports",
          .is_in =
              [](const Scenario& scenario) {
                return scenario.cluster.groups.count > 1 || scenario.status_every > 0s;
              },
          .make = make_workload<ExportWatch>,
          .figures = {"exports_judged", "imports_judged", "imports_judged.unpartitioned"},
          .floors = {{"imports_judged", 380}, {"imports_judged.unpartitioned", 92}}};
}

}  // namespace dogfs::sim
