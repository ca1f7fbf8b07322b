#pragma once
// ScrubTestCase: tests the scrub while no client reads, so that nothing else can find damage. Every
// corrupt shard must be recorded as lost within one pass. In a randomised run it first flips bits
// in some shards of the one server that may be damaged, and makes a few reads of other shards fail.
// ShardCensus::check_verdicts checks that no intact shard is declared lost. Owned by the run.

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "sim/check/storage/shard_census.h"
#include "sim/run/workloads/workload.h"

namespace dogfs::sim {

class ScrubTestCase final : public WorkloadRun {
 public:
  explicit ScrubTestCase(const RunContext& run)
      : run_(run),
        world_(run.simulation->world),
        cluster_(run.simulation->cluster),
        census_(run.simulation->census),
        violations_(run.violations) {}

  void verify() override;
  // True when all corrupt shards are found or deleted, or after the deadline, which is a violation.
  bool verified() override;
  void count(Tally& tally) const override;

 private:
  // Flips a bit in each of a few shard files that the metadata call durable on this host. A few
  // others give transient read errors.
  void corrupt_shards(Host& host);
  // Records the corrupt shards on running servers, and the deadline for the scrub to find them.
  void begin(uint64_t scrub_bytes_per_second);
  std::vector<std::string> paths_of(const HeldShard& shard) const;
  void make_reads_fail(Host& host, std::vector<HeldShard> shards);

  const RunContext& run_;
  World& world_;
  const Cluster& cluster_;
  CensusTaker& census_;
  Violations& violations_;
  std::vector<HeldShard> unfound_;
  Instant began_;
  Instant next_look_;
  Duration limit_{};
  uint64_t spoiled_ = 0;
  Host* erring_ = nullptr;
  std::vector<std::string> erring_paths_;
};

}  // namespace dogfs::sim
