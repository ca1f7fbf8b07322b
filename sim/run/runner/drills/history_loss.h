#pragma once
// HistoryLoss: makes a drill's cluster, which has one metadata server, lose all changes since a
// chosen moment, by a forced recovery or by an import. A step that fails adds a violation and
// returns false.

#include <optional>

#include "sim/run/runner/drills/disk_copy.h"
#include "sim/run/runner/drills/drill_fixture.h"
#include "sim/run/workloads/status/export_watch.h"

namespace dogfs::sim {

class HistoryLoss {
 public:
  HistoryLoss(DrillFixture& fixture, Random random) : fixture_(fixture), random_(random) {}

  // The cluster will return to its present state: from an export, or else from the log of a
  // survivor that lags behind from now on.
  bool keep_present(bool by_import);
  void stop_metadata();
  // Ends when the cluster stores files again.
  bool resume();

 private:
  Host& server() const { return *fixture_.cluster().metadata().front(); }
  Task<Result<void>> take_export(OperatorClients clients);
  Task<Result<void>> import_export(OperatorClients clients);

  DrillFixture& fixture_;
  Random random_;
  std::optional<DiskCopy> survivor_;
  KeptExport export_;
};

}  // namespace dogfs::sim
