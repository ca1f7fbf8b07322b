#pragma once
// Reports on disks, garbage and repair. They travel inside heartbeats and status replies, and the
// health checks read them. Plain values.

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/proto/messages.h"

namespace dogfs::proto {

inline constexpr size_t kDiskTextBytesMax = 512;

// One disk of a chunk server, as the server reports it.
struct DiskReport {
  std::string name = {};     // the data directory
  std::string failure = {};  // why the disk failed; empty: it works
  uint64_t capacity_bytes = 0;
  uint64_t used_bytes = 0;
  uint64_t shards = 0;
  uint64_t scrub_passes = 0;   // full scrubs completed since the server started
  uint64_t scrubbed = 0;       // shards checked in the current pass
  uint64_t doubted = 0;        // shards and logs that the scrub found suspect, since the start
  uint64_t logs_scrubbed = 0;  // checks of append logs, since the start
  uint64_t foreign_files = 0;  // unrecognised files in the shard directories
  bool unmounted = false;      // the directory is empty or not configured, so counts as failed
  bool draining = false;
  // Why a disk with free bytes takes no shards; all its bytes then count as used.
  std::string no_room = {};
  uint32_t latency_us = 0;  // latency of a small durable write; 0: not measured lately
  bool rotational = false;
  bool slow = false;              // a leader has marked the disk as slow
  uint32_t usual_latency_us = 0;  // typical latency of similar disks; set by the leader
  void describe(auto& fields) {
    fields(1, "capacity_bytes", capacity_bytes);
    fields(2, "used_bytes", used_bytes);
    bool failed = !failure.empty();
    fields(3, "failed", failed);
    fields.clipped(4, "name", name, kDiskTextBytesMax);
    fields.clipped(5, "failure", failure, kDiskTextBytesMax);
    fields(6, "shards", shards);
    fields(7, "scrub_passes", scrub_passes);
    fields(8, "scrubbed", scrubbed);
    fields(9, "doubted", doubted);
    fields(10, "logs_scrubbed", logs_scrubbed);
    fields(11, "foreign_files", foreign_files);
    fields(12, "unmounted", unmounted);
    fields(13, "draining", draining);
    fields.clipped(14, "no_room", no_room, kDiskTextBytesMax);
    fields(215, "latency_us", latency_us);
    fields(216, "rotational", rotational);
    fields(217, "slow", slow);
    fields(218, "usual_latency_us", usual_latency_us);
    if (failed && failure.empty()) failure = "it failed";
  }
  bool operator==(const DiskReport&) const = default;
};

// The data that a chunk server has moved out of sparse blocks since it started.
struct CompactionReport {
  uint64_t blocks = 0;  // blocks emptied
  uint64_t bytes = 0;   // bytes moved to other blocks
  void describe(auto& fields) {
    fields(1, "blocks", blocks);
    fields(2, "bytes", bytes);
  }
  bool operator==(const CompactionReport&) const = default;
};

// The garbage on a chunk server's disks, and when it will be deleted.
struct FreeingReport {
  uint64_t waiting_bytes = 0;  // garbage in its grace period
  uint64_t ordered_bytes = 0;  // garbage whose deletion is ordered but not yet confirmed
  uint64_t next_seconds = 0;   // time until the first garbage may be deleted
  uint64_t last_seconds = 0;   // time until all waiting garbage may be deleted
  // Adds garbage whose grace period ends in `seconds`.
  void add_waiting(uint64_t bytes, uint64_t seconds);
  void add(const FreeingReport& other);
  void describe(auto& fields) {
    fields(1, "waiting_bytes", waiting_bytes);
    fields(2, "ordered_bytes", ordered_bytes);
    fields(3, "next_seconds", next_seconds);
    fields(4, "last_seconds", last_seconds);
  }
  bool operator==(const FreeingReport&) const = default;
};

// A chunk server that sends the leader no heartbeats.
struct AbsenceReport {
  NodeId node;
  uint32_t since_wall_seconds = 0;  // when heartbeats stopped: Unix time, modulo 2^32
  uint64_t rebuild_in_seconds = 0;  // time until its shards are rebuilt elsewhere; 0: no wait
  void describe(auto& fields) {
    fields(1, "node", node);
    fields(2, "since_wall_seconds", since_wall_seconds);
    fields(3, "rebuild_in_seconds", rebuild_in_seconds);
  }
  bool operator==(const AbsenceReport&) const = default;
};

// Counts of degraded blocks, from the leader's last scan of all blocks.
struct RepairReport {
  bool surveyed = false;       // this leader has finished a scan; otherwise the counts are unknown
  uint64_t blocks = 0;         // blocks that lack shards, or have shards on unresponsive servers
  uint64_t at_risk = 0;        // blocks that one more loss may make unreadable
  uint64_t unreadable = 0;     // blocks that cannot be read until servers return
  uint64_t lost = 0;           // blocks that appear to be permanently lost
  uint64_t under_way = 0;      // repairs in flight on chunk servers
  uint64_t without_place = 0;  // blocks whose missing shards no server can take
  uint64_t repaired = 0;       // repairs completed since this leader was elected
  uint64_t moving = 0;         // intact blocks that must leave draining servers
  uint64_t balancing = 0;      // intact blocks that move to another zone or an emptier server
  std::vector<std::string> unreadable_files = {};  // a sample of paths
  uint64_t without_room = 0;    // blocks that cannot be repaired because servers are full
  uint64_t damaged = 0;         // blocks with too few intact shards, which may still be salvaged
  uint64_t failing = 0;         // blocks whose repair or move has failed several times
  std::string trouble = {};     // the last repair error that a chunk server reported
  uint64_t exposed = 0;         // blocks unreadable after the loss of one zone or machine
  std::string exposed_to = {};  // an example of a zone or machine counted in `exposed`
  uint32_t margin = 0;          // further losses that the weakest readable degraded block survives
  std::vector<AbsenceReport> absences = {};
  std::string rollback = {};  // the evidence that the metadata went back in time; empty: none
  void describe(auto& fields) {
    fields(1, "surveyed", surveyed);
    fields(2, "blocks", blocks);
    fields(3, "at_risk", at_risk);
    fields(4, "unreadable", unreadable);
    fields(5, "lost", lost);
    fields(6, "under_way", under_way);
    fields(7, "without_place", without_place);
    fields(8, "repaired", repaired);
    fields(9, "moving", moving);
    fields(10, "balancing", balancing);
    fields(11, "unreadable_files", unreadable_files, kAnyCount);
    fields(12, "without_room", without_room);
    fields(13, "damaged", damaged);
    fields(14, "failing", failing);
    fields(15, "trouble", trouble);
    fields(16, "exposed", exposed);
    fields(17, "exposed_to", exposed_to);
    fields(18, "margin", margin);
    fields(19, "absences", absences, kAnyCount);
    fields(20, "rollback", rollback);
  }
  bool operator==(const RepairReport&) const = default;
};

// The leader's view of one chunk server and its disks.
struct DiskReports {
  NodeId node;
  std::string name = {};
  std::vector<DiskReport> disks = {};
  CompactionReport compacted = {};
  FreeingReport freeing = {};
  int64_t clock_ahead_seconds = 0;   // relative to the leader's wall clock
  bool dead = false;                 // unresponsive for long, whatever its state in the cluster map
  bool unchecked = false;            // the server may have losses that the leader has not recorded
  bool overloaded = false;           // the server has refused requests in the last seconds
  uint32_t round_trip_us = 0;        // the round trip to the server's fastest peer; 0: not known
  uint32_t usual_round_trip_us = 0;  // the typical round trip of the other servers
  uint32_t transfer_us = 0;          // duration of a test transfer, if it showed the server as slow
  uint32_t usual_transfer_us = 0;
  void describe(auto& fields) {
    fields(1, "node", node);
    fields(2, "name", name);
    fields(3, "disks", disks, kAnyCount);
    fields(4, "compacted", compacted);
    fields(5, "freeing", freeing);
    fields(6, "clock_ahead_seconds", clock_ahead_seconds);
    fields(7, "dead", dead);
    fields(8, "unchecked", unchecked);
    fields(215, "round_trip_us", round_trip_us);
    fields(216, "usual_round_trip_us", usual_round_trip_us);
    fields(225, "overloaded", overloaded);
    fields(240, "transfer_us", transfer_us);
    fields(241, "usual_transfer_us", usual_transfer_us);
  }
  bool operator==(const DiskReports&) const = default;
};

}  // namespace dogfs::proto
