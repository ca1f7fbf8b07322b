#pragma once
// SlowWatch: the oracle of slow servers (kSlowServers). No chunk server is marked slow unless a
// fault has singled it out, and none stays slow once the faults have ended. Owned by the run; the
// cluster outlives it.

#include <map>
#include <optional>
#include <string>

#include "core/base/time.h"
#include "core/placement/cluster_map.h"
#include "core/placement/outliers.h"
#include "sim/check/groups/merged_log.h"
#include "sim/run/workloads/workload.h"

namespace dogfs::sim {

class SlowWatch final : public WorkloadRun {
 public:
  // The longest that a healthy server stays marked as slow, plus time for an election.
  static constexpr Duration kReleasedWithin = placement::Outliers::kHealthyAfterMax + 20s;

  explicit SlowWatch(const RunContext& run);

  void verify() override { deadline_ = cluster_.now() + kReleasedWithin; }
  bool verified() override;
  // Checks each log entry that marks a server as slow.
  void find_violations(const RunEvidence& evidence) override;
  void count(Tally& tally) const override;

 private:
  // Records that `fault` has hit `host`.
  void note_fault(const Fault& fault, const Host& host, Instant now);
  // Returns the first live chunk server that is marked slow without a permanent fault, or "".
  std::string still_slow(const placement::ClusterMap& map) const;
  const Host* host_of(const placement::Node& node) const;
  bool may_be_slow(const Host& host, Instant when) const;

  const RunContext& run_;
  const Cluster& cluster_;
  Instant deadline_;
  // When a fault first hit each individual host, and when a fault first slowed all hosts' links.
  std::map<std::string, Instant> singled_out_;  // by the name of the host
  std::optional<Instant> all_clogged_;
  Tally counts_;
};

}  // namespace dogfs::sim
