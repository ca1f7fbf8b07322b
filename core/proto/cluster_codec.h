#pragma once
// The messages of cluster.proto as the values they carry. Everything decoded is validated: bytes
// may come from anybody.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/error.h"
#include "core/base/time.h"
#include "core/namespace/api/commands.h"
#include "core/namespace/api/queries.h"
#include "core/placement/cluster_map.h"

namespace dogfs::proto {

class AppendTask;
class RepairStatus;
class RepairTask;
class Compacted;
class DirectoryStart;
class DiskStatus;
class Freeing;
class HeartbeatRequest;
class MapChanges;
class RegisterRequest;
class ServerDisks;
class ShardVerdict;

// One disk of a chunk server, as the server says.
struct DiskReport {
  std::string name;     // its data directory
  std::string failure;  // why it failed; empty: it works
  uint64_t capacity_bytes = 0;
  uint64_t used_bytes = 0;
  uint64_t shards = 0;
  uint64_t scrub_passes = 0;  // since the server started
  uint64_t scrubbed = 0;      // shards, in the pass that is under way
  uint64_t doubted = 0;  // shards and logs that the scrub stumbled over, since the server started
  uint64_t logs_scrubbed = 0;  // append logs, likewise, each as often as it was read
  uint64_t foreign_files = 0;  // among the shards
  bool unmounted = false;      // why it failed: it is blank, or was not given
  bool draining = false;
  // Why it takes no new shards though it has bytes left: "it has no free inodes". All its bytes
  // then count as used.
  std::string no_room{};
  uint32_t latency_us = 0;  // of a small durable write; 0: not measured lately
  bool rotational = false;
  bool slow = false;              // a leader has called it so
  uint32_t usual_latency_us = 0;  // of its peers; only the leader's status has it
  bool operator==(const DiskReport&) const = default;
};

// What a chunk server moved out of blocks of packs, since it started.
struct CompactionReport {
  uint64_t blocks = 0;
  uint64_t bytes = 0;
  bool operator==(const CompactionReport&) const = default;
};

// What is to leave the disks of a chunk server, and when.
struct FreeingReport {
  uint64_t waiting_bytes = 0;  // garbage in its grace
  uint64_t ordered_bytes = 0;  // the server is told to delete it, and has not confirmed
  uint64_t next_seconds = 0;   // until some of what waits is ordered
  uint64_t last_seconds = 0;   // until all of it is
  // More that waits for so long.
  void add_waiting(uint64_t bytes, uint64_t seconds);
  // What another server frees.
  void add(const FreeingReport& other);
  bool operator==(const FreeingReport&) const = default;
};

// A chunk server that the leader does not hear.
struct AbsenceReport {
  NodeId node;
  uint32_t since_wall_seconds = 0;
  uint64_t rebuild_in_seconds = 0;  // 0: its shards are not waited for any more
  bool operator==(const AbsenceReport&) const = default;
};

// Blocks that lack shards or have some on silent servers, as the leader found them when it last
// looked at all, and what became of them.
struct RepairReport {
  bool surveyed = false;       // since it leads; else nothing here is known
  uint64_t blocks = 0;         // all of them
  uint64_t at_risk = 0;        // readable, and the next loss may end that
  uint64_t unreadable = 0;     // until servers are back
  uint64_t lost = 0;           // for good, as far as is known
  uint64_t under_way = 0;      // handed to chunk servers
  uint64_t without_place = 0;  // no server can take what they lack
  uint64_t repaired = 0;       // since it leads
  uint64_t moving = 0;         // others, which lack nothing, from servers that are emptied
  uint64_t balancing = 0;      // likewise, to another zone, or a server that is less full
  std::vector<std::string> unreadable_files = {};  // paths of some
  uint64_t without_room = 0;    // of those without a place: there are servers, but they are full
  uint64_t damaged = 0;         // too many shards are damaged, perhaps at different places
  uint64_t failing = 0;         // whose repair or move has failed several times
  std::string trouble = {};     // the last failure that a worker told of
  uint64_t exposed = 0;         // the loss of one zone or machine would make them unreadable
  std::string exposed_to = {};  // one such zone or machine
  uint32_t margin = 0;          // the smallest of blocks that lack something and can be read
  std::vector<AbsenceReport> absences = {};
  std::string rollback = {};  // the evidence that the metadata went back in time; empty: none
  bool operator==(const RepairReport&) const = default;
};

// All disks of a chunk server, and what it did beside.
struct DiskReports {
  NodeId node;
  std::string name;
  std::vector<DiskReport> disks;
  CompactionReport compacted;
  FreeingReport freeing = {};
  int64_t clock_ahead_seconds = 0;  // of the leader's wall clock
  bool dead = false;                // silent for long, whatever its state in the cluster map
  bool unchecked = false;      // it knows, or may find, losses that the leader has not recorded
  bool overloaded = false;     // it has refused requests for overload in the last seconds
  uint32_t round_trip_us = 0;  // on its quickest path; 0: not known
  uint32_t usual_round_trip_us = 0;  // of its peers
  uint32_t transfer_us = 0;          // of a test transfer, if it is why the server is slow
  uint32_t usual_transfer_us = 0;
  bool operator==(const DiskReports&) const = default;
};

void encode(const metadata::ShardVerdict& verdict, ShardVerdict& out);
metadata::ShardVerdict decode(const ShardVerdict& message);
// At most as many as one entry records.
std::vector<metadata::ShardVerdict> shard_verdicts(const HeartbeatRequest& request);

void encode(const CompactionReport& report, Compacted& out);
CompactionReport decode(const Compacted& message);
void encode(const RepairReport& report, RepairStatus& out);
RepairReport decode(const RepairStatus& message);
void encode(const FreeingReport& report, Freeing& out);
FreeingReport decode(const Freeing& message);
void encode(const DiskReport& report, DiskStatus& out);
void encode(const DiskReports& reports, ServerDisks& out);
DiskReports decode(const ServerDisks& message);
// At most so many as a server has, with texts of bounded length.
std::vector<DiskReport> disk_reports(const HeartbeatRequest& request);

void encode(const placement::MapChanges& changes, MapChanges& out);
// kInvalid for a node that validate_node() refuses, or too many of them.
Result<placement::MapChanges> decode(const MapChanges& message);

void encode(const placement::DirectoryStart& start, DirectoryStart& out);
placement::DirectoryStart decode(const DirectoryStart& message);

// kInvalid for a kind that does not exist, a server without a disk or one with too many.
Result<metadata::RegisterNode> decode(const RegisterRequest& request);

// What a chunk server says it deleted, in its order; at most as many as one entry may confirm.
std::vector<metadata::DeletedShard> deleted_shards(const HeartbeatRequest& request);

void encode(const metadata::AppendTask& task, AppendTask& out);
// kUnsupported for a kind of task that this build does not know.
Result<metadata::AppendTask> decode(const AppendTask& message);

void encode(const metadata::RepairTask& task, RepairTask& out);
// kInvalid without a shard, or with more than a block has.
Result<metadata::RepairTask> decode(const RepairTask& message);

// As heartbeats say the time. The difference of two, as an int32_t, holds across the wrap.
inline uint32_t wall_seconds(WallTime time) {
  return static_cast<uint32_t>(time.nanoseconds / 1'000'000'000);
}

// A latency as messages have it, where 0 means that it is not known; and back.
uint32_t microseconds_of(std::optional<Duration> latency);
std::optional<Duration> latency_of(uint32_t microseconds);

// Capacity and use of all disks of a sender that take shards.
struct DiskTotals {
  uint64_t capacity_bytes = 0;
  uint64_t used_bytes = 0;
};
DiskTotals disk_totals(const HeartbeatRequest& request);

}  // namespace dogfs::proto
