#pragma once
// ExportWatch: takes exports during a run, which must be of one moment, and in the end imports them
// into new clusters of one group and of several (sim/check/groups/import_trial.h). Owned by the
// run; its coroutine runs in a client that no fault touches.

#include <cstdint>
#include <functional>
#include <optional>
#include <utility>

#include "core/base/random.h"
#include "core/env/task.h"
#include "sim/check/floors.h"
#include "sim/check/groups/import_trial.h"
#include "sim/check/violation.h"
#include "sim/run/workloads/status/status_watch.h"

namespace dogfs::sim {

class ExportWatch {
 public:
  // `earliest_clock` as CensusTaker::earliest_trash_clock.
  ExportWatch(const Cluster& cluster, std::function<uint64_t()> earliest_clock,
              Violations& violations)
      : cluster_(cluster), earliest_clock_(std::move(earliest_clock)), violations_(violations) {}

  // Until stop().
  Task<> keep_exporting(Desk desk);
  void stop() { stopping_ = true; }
  void judge(Random random);
  void count(Tally& tally) const;

 private:
  const Cluster& cluster_;
  const std::function<uint64_t()> earliest_clock_;
  Violations& violations_;
  bool stopping_ = false;
  uint64_t exports_ = 0;
  std::optional<WholeExport> first_;
  WholeExport last_;
};

}  // namespace dogfs::sim
