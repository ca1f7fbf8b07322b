#pragma once
// SlowWatch: the oracle of slow servers (kSlowServers). No chunk server is called slow unless a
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
  // The longest that a sound server waits for its release, and time for an election.
  static constexpr Duration kReleasedWithin = placement::Outliers::kSoundAfterMax + 20s;

  explicit SlowWatch(const RunContext& run);

  void verify() override { deadline_ = cluster_.now() + kReleasedWithin; }
  bool verified() override;
  // Judges each mark in the log.
  void judge(const RunEvidence& evidence) override;
  void count(Tally& tally) const override;

 private:
  // The fault has taken hold of the host.
  void struck(const Fault& fault, const Host& host, Instant now);
  // The first live chunk server without a lasting fault that is marked slow; empty: none.
  std::string still_slow(const placement::ClusterMap& map) const;
  const Host* host_of(const placement::Node& node) const;
  bool may_be_slow(const Host& host, Instant when) const;

  const RunContext& run_;
  const Cluster& cluster_;
  Instant deadline_;
  // When each of these happened first.
  std::map<std::string, Instant> singled_out_;  // by the name of the host
  std::optional<Instant> all_clogged_;
  Tally counts_;
};

}  // namespace dogfs::sim
