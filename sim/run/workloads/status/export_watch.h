#pragma once
// ExportWatch: exports the metadata during a run, checks that each export is consistent, and in the
// end imports them into new clusters of one group and of several
// (sim/check/groups/import_test_case.h). Owned by the run; its coroutine runs in a client that no
// fault touches.

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/random.h"
#include "core/env/task.h"
#include "sim/check/groups/import_test_case.h"
#include "sim/run/cluster/operator_clients.h"
#include "sim/run/workloads/workload.h"

namespace dogfs::sim {

// Collects an export in memory.
struct KeptExport final : nodes::RowSink {
  Task<Result<void>> take(metadata::BeginImport settings,
                          std::vector<metadata::ImportedRow> part) override {
    whole.settings = settings;
    whole.rows.insert(whole.rows.end(), part.begin(), part.end());
    co_return Result<void>();
  }
  WholeExport whole;
};

class ExportWatch final : public WorkloadRun {
 public:
  explicit ExportWatch(const RunContext& run)
      : cluster_(run.simulation->cluster),
        census_(run.simulation->census),
        violations_(run.violations),
        errors_(run.errors) {}

  void faults_begin() override {
    boot_operator(cluster_, "exporter",
                  [this](OperatorClients clients) { return keep_exporting(clients); });
  }
  void faults_end() override { stopping_ = true; }
  bool ended() const override { return ended_; }
  void find_violations(const RunEvidence& evidence) override;
  void count(Tally& tally) const override;

 private:
  Task<> keep_exporting(OperatorClients clients);

  Cluster& cluster_;
  CensusTaker& census_;
  Violations& violations_;
  ErrorJudge& errors_;
  bool stopping_ = false;
  bool ended_ = false;
  uint64_t exports_ = 0;
  std::optional<WholeExport> first_;
  WholeExport last_;
};

}  // namespace dogfs::sim
