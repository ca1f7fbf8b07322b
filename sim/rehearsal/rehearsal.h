#pragma once
// Simulates an operator's change (draining, losing or adding servers) on a scaled-down copy of a
// real cluster, to predict its duration and risk (README.md). Deterministic for a given seed.

#include <cstdint>
#include <string>
#include <vector>

#include "core/placement/policy.h"
#include "core/placement/strategy_kind.h"
#include "sim/run/runner/run.h"

namespace dogfs::sim {

struct Rehearsal {
  enum class Fate : uint8_t { kStays, kDrained, kLost, kAdded };
  struct Server {
    std::string name;
    std::string domain;  // the server's failure domain
    Fate fate = Fate::kStays;
    uint64_t capacity_bytes = 0;
    uint64_t used_bytes = 0;
    uint64_t shard_bytes = 0;       // the part of `used_bytes` that shards occupy
    uint64_t bytes_per_second = 1;  // the server's read or write throughput

    bool leaves() const { return fate == Fate::kDrained || fate == Fate::kLost; }
  };
  std::vector<Server> servers;  // added servers come last
  uint32_t metadata = 3;
  placement::Policy policy;
  placement::StrategyKind strategy = placement::StrategyKind::kWeightedSpread;
  uint64_t repair_bytes_per_second = 1;  // the repair rate limit of each server
  Duration rebuild_after = 600s;

  // The real shard bytes on the servers that leave, or on all servers if none leaves.
  uint64_t bytes_concerned() const;
};

enum class RehearsalEnd : uint8_t { kDone, kOutOfSpace, kTooFewServers, kUnfinished };

// The result of a rehearsal, scaled to the bytes and times of the real cluster.
struct RehearsalOutcome {
  RehearsalEnd end = RehearsalEnd::kDone;
  uint64_t bytes_moved = 0;
  uint64_t ms = 0;
  uint64_t ms_degraded = 0;        // time in which some block lacks a shard
  uint64_t ms_without_margin = 0;  // time in which some block is unreadable, or one loss from it
  uint64_t blocks = 0;             // blocks in the simulated copy
  uint64_t blocks_lost = 0;
  uint64_t faults = 0;
  uint64_t data_scale_percent = 0;
  uint64_t time_scale_percent = 0;

  // Convert the outcome to and from a run's counters.
  void put_into(Tally& tally) const;
  static RehearsalOutcome from(const Tally& tally);
};

// Simulates the change; seed 1 has no faults. Needs bytes_concerned() above 0. Read the result's
// counters with RehearsalOutcome::from().
RunResult rehearse(const Rehearsal& rehearsal, uint64_t seed, const RunOptions& options);

}  // namespace dogfs::sim
