#pragma once
// The servers' answers to operators and health checks: the status of a metadata server, the effect
// of stopping chunk servers or draining a disk, and the state of security. Plain values.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/placement/cluster_map.h"
#include "core/proto/group_status.h"
#include "core/proto/messages.h"
#include "core/proto/reports.h"

namespace dogfs::trust {
enum class Mode : uint8_t;
enum class Role : uint8_t;
}  // namespace dogfs::trust

namespace dogfs::proto {

// The master keys that a metadata server has and needs, as fingerprints.
struct MasterKeyState {
  std::vector<uint64_t> stored;  // master keys in the server's key file or command, in order
  std::vector<uint64_t> held;    // the keys in the server's memory
  std::string trouble;           // why the server's key file or key command failed
  uint64_t needed = 0;           // the key that the server's key ring needs; 0: the ring is empty
  bool current = false;  // the server's key ring has all changes that earlier leaders acknowledged
};

// A metadata server and its master keys.
struct MasterKeyHolder : MasterKeyState {
  NodeId node;
  void describe(auto& fields) {
    fields(1, "node", node);
    fields.fixed(2, "stored", stored, kAnyCount);
    fields.fixed(3, "held", held, kAnyCount);
    fields(4, "trouble", trouble);
    fields.fixed(5, "needed", needed);
    fields(6, "current", current);
  }
};

// Damage that a metadata server has found in its own data directory.
struct DamageReport {
  uint64_t found = 0;       // how often, over all starts
  std::string reason;       // of the latest finding
  bool unrepaired = false;  // a restart now may cost the server its log
  void describe(auto& fields) {
    fields(1, "found", found);
    fields.utf8(2, "reason", reason);
    fields(3, "unrepaired", unrepaired);
  }
};

// A member of the root group. Only the leader knows the fields from `progress` to `overloaded`.
struct MemberStatus {
  NodeId node;
  StoreId store;
  std::string name;
  std::string address;
  std::string part;      // the member's role: "voter", "learner", "joining" or "leaving"
  std::string progress;  // Raft replication state: "probe", "replicate", "snapshot"; leader: ""
  LogIndex match;        // the member holds the log durably up to here
  bool heard = false;    // the member answered within an election timeout, and its disk works
  uint64_t snapshot_sent = 0;
  uint64_t snapshot_bytes = 0;  // 0: no snapshot is being sent to the member
  bool short_of_space = false;  // the member's disk is full
  uint64_t memory_bytes = 0;
  uint64_t memory_limit_bytes = 0;   // 0: the member does not report its memory
  uint64_t memory_needed_bytes = 0;  // the usage that counts against the limit; 0: not reported
  bool overloaded = false;           // the member has refused requests in the last seconds
  bool voter = false;
  std::optional<DamageReport> damage = {};  // only from the leader
  bool disk_hangs = false;                  // likewise
  void describe(auto& fields) {
    fields(1, "node", node);
    fields(2, "store", store);
    fields(3, "voter", voter);
    fields(4, "match", match);
    fields(5, "name", name);
    fields(6, "address", address);
    fields.utf8(7, "part", part);
    fields.utf8(8, "progress", progress);
    fields(9, "heard", heard);
    fields(10, "snapshot_sent", snapshot_sent);
    fields(11, "snapshot_bytes", snapshot_bytes);
    fields(12, "short_of_space", short_of_space);
    fields(13, "memory_bytes", memory_bytes);
    fields(14, "memory_limit_bytes", memory_limit_bytes);
    fields(225, "overloaded", overloaded);
    fields(330, "memory_needed_bytes", memory_needed_bytes);
    fields(766, "damage", damage);
    fields(861, "disk_hangs", disk_hangs);
  }
};

// The leader, as far as a server knows it.
struct KnownLeader {
  NodeId node;  // 0: not known at the moment
  std::string address;
  void describe(auto& fields) {
    fields(1, "leader", node);
    fields.utf8(2, "address", address);
  }
};

// A fault that the leader has found in a server's keys.
struct KeyTrouble {
  enum class Cause : uint8_t {  // a later build may send other numbers
    kRevoked = 1,
    kUnregistered = 2,  // the trust state has no valid key of the server
    // From kRetired to kTokenRefused: the reason for which the leader has refused the server.
    kRetired = 3,
    kLost = 4,
    kReplaced = 5,
    kTokenRefused = 6,
    kRefusesCapabilities = 7,
    kCannotSign = 8,  // the leader lacks the key of a valid authority; `node` is 0
  };
  NodeId node;
  Cause cause = {};
  void describe(auto& fields) {
    fields(1, "node", node);
    fields.any_value(2, "cause", cause);
  }
};

// The part of a metadata server's status that is about the root group and the cluster.
struct RootGroupStatus {
  Term term;
  LogIndex commit;
  LogIndex last;
  LogIndex snapshot;
  ClusterId cluster;
  std::vector<MemberStatus> members;
  bool joint = false;              // the Raft group is in joint consensus
  std::vector<DiskReports> disks;  // the chunk servers' disks; only from the leader
  trust::Mode security = {};
  std::vector<GroupStatus> groups;            // from the leader of a partitioned cluster
  std::vector<std::string> cut_off_gateways;  // "host:port" of gateways reaching no chunk server
  std::vector<KeyTrouble> key_troubles;       // only from the leader
};

// One server's view of itself and its group. Any member answers at once, so the view may be stale.
struct MetadataStatusReply : RootGroupStatus {
  NodeId node;
  std::string role;  // "leader", "follower", "candidate", "pre_candidate"
  std::optional<KnownLeader> leader;
  LogIndex applied;
  StoreId store;
  std::string name;  // as the cluster map has it; empty when not known here
  std::string address;
  std::optional<RepairReport> repair;        // counts of degraded blocks; only from the leader
  uint64_t memory_bytes = 0;                 // resident; 0: not known
  uint64_t memory_limit_bytes = 0;           // 0: not known
  uint64_t memory_needed_bytes = 0;          // counted against the memory limit; 0: not known
  bool overloaded = false;                   // the server has refused requests in the last seconds
  std::vector<MasterKeyHolder> key_holders;  // servers' master keys, this server's first
  std::optional<DamageReport> damage = {};
  bool disk_hangs = false;  // a sync of this server's log has lasted for seconds
  void describe(auto& fields) {
    fields(1, "node", node);
    fields.utf8(2, "role", role);
    fields(3, "term", term);
    fields(4, "leader", leader);
    fields(5, "commit", commit);
    fields(6, "applied", applied);
    fields(7, "last", last);
    fields(8, "snapshot", snapshot);
    fields(9, "cluster", cluster);
    fields(10, "members", members, kAnyCount);
    fields(11, "store", store);
    fields(12, "name", name);
    fields(13, "address", address);
    fields(14, "joint", joint);
    fields(15, "disks", disks, kAnyCount);
    fields(16, "repair", repair);
    fields.any_value(17, "security", security);
    fields(18, "memory_bytes", memory_bytes);
    fields(19, "memory_limit_bytes", memory_limit_bytes);
    fields(20, "groups", groups, kAnyCount);
    fields(30, "key_holders", key_holders, kAnyCount);
    fields(225, "overloaded", overloaded);
    fields(330, "memory_needed_bytes", memory_needed_bytes);
    fields(660, "cut_off_gateways", cut_off_gateways, kAnyCount);
    fields(766, "damage", damage);
    fields(860, "key_troubles", key_troubles, kAnyCount);
    fields(861, "disk_hangs", disk_hangs);
  }
};

// A chunk server that an operator asked about.
struct ServerUse {
  NodeId node;
  std::string name;
  placement::NodeState state = placement::NodeState::kLive;
  uint64_t shards = 0;
  uint64_t bytes = 0;
  uint64_t reports = 0;  // whole shard reports that this leader has received
  uint64_t missing = 0;  // shards that the metadata expects but the server's last report lacked
  uint64_t unknown = 0;  // shards in the server's last report that the metadata does not know
  std::string address;
  bool silent = false;
  void describe(auto& fields) {
    fields(1, "node", node);
    fields(2, "name", name);
    fields.any_value(3, "state", state);
    fields(4, "shards", shards);
    fields(5, "bytes", bytes);
    fields(6, "reports", reports);
    fields(7, "missing", missing);
    fields(8, "unknown", unknown);
    fields(9, "address", address);
    fields(10, "silent", silent);
  }
};

// The consequences of stopping all of `servers` now, or of draining them.
struct ChangeServersReply {
  std::vector<ServerUse> servers;
  uint64_t unreadable = 0;           // blocks that could not be read
  uint64_t at_risk = 0;              // blocks that the next loss would make unreadable
  uint64_t without_place = 0;        // blocks that need more servers than would be left
  bool writable = false;             // files could still be stored
  std::vector<std::string> targets;  // servers that would take the shards of a drain
  uint64_t bytes_per_second = 0;     // the sum of the target servers' rate limits
  std::string obstacle;              // why a drain would be refused
  // Blocks that, after a drain, would not survive the loss of a zone or machine.
  uint64_t exposed = 0;
  uint64_t lost = 0;  // blocks that would be lost if the servers never came back
  // Other servers whose shards are being checked: the counts may be too low.
  std::vector<std::string> unchecked;

  uint64_t shards() const {
    uint64_t sum = 0;
    for (const ServerUse& server : servers) sum += server.shards;
    return sum;
  }
  bool may_stop() const { return unreadable == 0 && writable && unchecked.empty(); }
  void describe(auto& fields) {
    fields(1, "servers", servers, kAnyCount);
    fields(2, "unreadable", unreadable);
    fields(3, "at_risk", at_risk);
    fields(4, "without_place", without_place);
    fields(5, "writable", writable);
    fields(6, "targets", targets, kAnyCount);
    fields(7, "bytes_per_second", bytes_per_second);
    fields(8, "obstacle", obstacle);
    fields(9, "exposed", exposed);
    fields(10, "lost", lost);
    fields(11, "unchecked", unchecked, kAnyCount);
  }
};

// One data directory of a chunk server. The last three members are set only for a plan, and when a
// drain begins.
struct DrainDiskReply {
  std::string directory;
  bool draining = false;
  uint64_t shards = 0;  // including shards that are being written
  uint64_t logs = 0;
  std::string trouble;  // why the last move of a shard off this disk failed
  uint64_t bytes = 0;
  std::vector<std::string> targets;
  uint64_t bytes_per_second = 0;  // the drain's rate limit
  void describe(auto& fields) {
    fields(1, "directory", directory);
    fields(2, "draining", draining);
    fields(3, "shards", shards);
    fields(4, "logs", logs);
    fields(5, "bytes", bytes);
    fields(6, "targets", targets, kAnyCount);
    fields(7, "bytes_per_second", bytes_per_second);
    fields(8, "trouble", trouble);
  }
};

// The state of a server's certificate.
struct TrustedServer {
  NodeId node;
  std::string name;
  trust::Role role = {};
  bool certified = false;  // the server has confirmed a key
  bool renewing = false;   // the server must make a new key, or its authority is not the newest
  bool current = false;    // the server has confirmed that it holds the present trust::State
  std::string address;
  void describe(auto& fields) {
    fields(1, "node", node);
    fields(2, "name", name);
    fields.any_value(3, "role", role);
    fields(4, "certified", certified);
    fields(5, "renewing", renewing);
    fields(6, "current", current);
    fields(7, "address", address);
  }
};

// A host that called the leader without valid credentials in the last minutes.
struct UnauthenticatedCaller {
  std::string host;
  bool has_key = false;  // the host showed a key that the cluster does not know
  uint64_t requests = 0;
  uint64_t seconds_ago = 0;
  void describe(auto& fields) {
    fields(1, "host", host);
    fields(2, "has_key", has_key);
    fields(3, "requests", requests);
    fields(4, "seconds_ago", seconds_ago);
  }
};

// Answers ChangeTrustRequest of trust.proto.
struct ChangeTrustReply {
  std::vector<std::string> lines;       // a human-readable description of the change
  std::vector<std::string> locked_out;  // a line for each caller that the change would lock out
  std::string foundation;               // an encoded trust::BootstrapSecrets
  std::string state;                    // an encoded trust::State
  std::vector<TrustedServer> servers;
  std::vector<UnauthenticatedCaller> callers;
  WallTime now;  // the cluster's time, by which tokens expire
  void describe(auto& fields) {
    fields(1, "plan", lines, kAnyCount);
    fields(2, "locked_out", locked_out, kAnyCount);
    fields(3, "foundation", foundation);
    fields(4, "state", state);
    fields(5, "servers", servers, kAnyCount);
    fields(6, "callers", callers, kAnyCount);
    fields(7, "now", now);
  }
};

// A gateway's certificate for HTTPS.
struct CertifyGatewayReply {
  std::string chain;    // in PEM; empty: no new certificate is needed
  std::string issuers;  // the fingerprints of the valid authorities
  void describe(auto& fields) {
    fields(1, "chain", chain);
    fields(2, "issuers", issuers);
  }
};

}  // namespace dogfs::proto
