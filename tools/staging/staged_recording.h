#pragma once
// Adds the leader's view and the servers' logs to the recording of a run on real servers. The view
// lags slightly, and shows no messages. Owned by the run; one thread.

#include <chrono>
#include <vector>

#include "nodes/client/group_admin.h"
#include "sim/check/service/service_record.h"
#include "sim/record/recording.h"
#include "tools/dogfs/local_cluster/local_cluster.h"

namespace dogfs::tool {

class StagedRecorder {
 public:
  // `full_margin`: the losses that an intact block survives. `recording` must outlive this object.
  StagedRecorder(sim::Recording& recording, uint32_t full_margin)
      : recording_(recording), full_margin_(full_margin) {}

  void record_view(Instant now, const nodes::GroupView& view);
  // Adds the servers' log lines since the start of the run to the recording.
  void read_logs(const LocalCluster& cluster, std::chrono::system_clock::time_point began);

 private:
  sim::Recording& recording_;
  const uint32_t full_margin_;
  Term term_;
  uint64_t repaired_ = 0;  // blocks repaired in term_
  std::string leader_;
};

// The elections according to the servers' logs, after read_logs(). Clients learn of them later.
std::vector<sim::ServiceRecord::Election> logged_elections(const sim::Recording& recording);

}  // namespace dogfs::tool
