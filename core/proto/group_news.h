#pragma once
// The periodic exchange between each metadata server and the root group's leader in a partitioned
// cluster (nodes/metadata/partition/README.md). Plain values.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/proto/cluster_messages.h"
#include "core/proto/group_status.h"
#include "core/proto/messages.h"

namespace dogfs::proto {

// The liveness and load of a chunk server.
struct ChunkServerNews {
  NodeId node;
  uint64_t silent_ms = 0;
  uint64_t capacity_bytes = 0;
  uint64_t used_bytes = 0;
  bool serves_clients = false;
  uint64_t repair_bytes_per_second = 0;
  uint64_t wanted_bytes = 0;  // the free space that a writer waits for
  void describe(auto& fields) {
    fields(1, "node", node);
    fields(2, "silent_ms", silent_ms);
    fields(3, "capacity_bytes", capacity_bytes);
    fields(4, "used_bytes", used_bytes);
    fields(5, "serves_clients", serves_clients);
    fields(6, "repair_bytes_per_second", repair_bytes_per_second);
    fields(120, "wanted_bytes", wanted_bytes);
  }
};

// One metadata server's report on the chunk servers that it serves or has work for.
struct ChunkServerSummary {
  NodeId sender;
  std::vector<NodeId> awaited;  // chunk servers for which the sender's groups have work
  std::vector<ChunkServerNews> pulses;
  uint64_t leaders_digest = 0;
  void describe(auto& fields) {
    fields(1, "sender", sender);
    fields(2, "awaited", awaited, kAnyCount);
    fields(3, "pulses", pulses, kAnyCount);
    fields.fixed(4, "leaders_digest", leaders_digest);
  }
};

// The chunk servers for which a metadata server has work.
struct AwaitedServers {
  std::string address;        // the metadata server's address
  std::vector<NodeId> nodes;  // the chunk servers, sorted by id
  void describe(auto& fields) {
    fields(1, "address", address);
    fields(2, "nodes", nodes, kAnyCount);
  }
};

// The state that a metadata server needs to answer chunk servers.
struct ChunkServerBriefing {
  uint64_t tenure = 0;
  bool trusted = false;  // the root group has ruled out a rollback of the metadata log
  std::optional<LogMark> applied;
  uint64_t trust_stamp = 0;
  std::optional<LeaderTable> leaders;  // absent: the receiver is up to date
  std::vector<AwaitedServers> awaited;
  uint64_t trust_version = 0;
  void describe(auto& fields) {
    fields.fixed(1, "tenure", tenure);
    fields(2, "trusted", trusted);
    fields(3, "applied", applied);
    fields.fixed(4, "trust_stamp", trust_stamp);
    fields(5, "leaders", leaders);
    fields(6, "awaited", awaited, kAnyCount);
    fields(7, "trust_version", trust_version);
  }
};

// The request reports the metadata groups that a server leads. The reply reports all groups and the
// chunk servers.
struct GroupNews {
  std::vector<GroupStatus> groups;
  std::vector<ChunkServerNews> servers;
  std::string rollback;
  std::vector<BlockId> unreadable_blocks;       // a sample from all metadata groups
  std::optional<ChunkServerSummary> chunks;     // the sender's chunk servers; only in requests
  std::optional<ChunkServerBriefing> briefing;  // state for serving chunk servers; in replies
  void describe(auto& fields) {
    fields(1, "groups", groups, kAnyCount);
    fields(2, "servers", servers, kAnyCount);
    fields(3, "rollback", rollback);
    fields(70, "unreadable_blocks", unreadable_blocks, kAnyCount);
    fields(71, "chunks", chunks);
    fields(72, "briefing", briefing);
  }
};

}  // namespace dogfs::proto
