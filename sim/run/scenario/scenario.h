#pragma once
// Scenario: the description of a run: the cluster, the clients' workload, the schedule of faults,
// and the expectations. A scenario and a seed determine the run completely. Scenarios come from a
// file (scenario_json.h) or are generated from the seed (swarm.h).
//
// A fault names its victim as a host ("chunk-2") or as a role that is looked up when the fault
// comes: "metadata:leader", "metadata:follower", "chunk:any", or "all". A fault of "chunk:draining"
// waits until a chunk server empties one of its disks. "group:leader" is the leader of any metadata
// group, "group-2" that of the second, "group:majority" most voters of the last. Roles like
// "step:leader" are looked up at the step that the fault waits for. A list, a zone or a site names
// several nodes at once (node_sets.h).

#include <cstdint>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "sim/check/service/service_limit.h"
#include "sim/run/scenario/named_networks.h"

namespace dogfs::sim {

enum class Security : uint8_t {
  kOff,
  kRequired,  // credentials are required from the start
  kMoved,     // the mode goes from off through allow to require during the run
};

// The fewest voters that operators leave in a metadata group: with fewer it tolerates no loss.
inline constexpr size_t kVotersKept = 3;

// How the metadata are split into groups (groups/README.md).
struct Partitioning {
  uint32_t count = 1;      // groups that the operator creates; with 1 there is no operator
  bool early = false;      // split before the first directories, not under load and faults
  bool moves = false;      // the operator moves groups between servers
  bool automatic = false;  // the cluster makes a few more groups by itself
  Duration every = 2s;     // the approximate time between two operator actions
  std::optional<uint64_t> stripe_names;  // absent for the product's default
  std::optional<uint64_t> split_rows;    // absent for the product's default
  // The cluster begins at version 12. The operator upgrades it after a split, not before this time.
  std::optional<Duration> upgrade_at;
  uint32_t names = 0;                     // names in the large buckets of groups/shape_load.h
  bool quota = false;                     // one of the large buckets, which is striped, has a quota
  bool trash = false;                     // the large buckets' client enables the trash
  std::optional<Duration> replace_after;  // absent for the product's default
  uint32_t machines = 0;  // machines that the metadata servers share; 0: each has its own
  uint32_t zones = 0;     // zones of the metadata servers' machines; 0: none
  bool operator==(const Partitioning&) const = default;
};

// A place with a network of its own, such as a data centre. Loads name the site of their clients.
struct NetworkSite {
  std::string name;
  std::vector<std::string> nodes;  // names of nodes and zones
  bool operator==(const NetworkSite&) const = default;
};

// The defaults suit a run of one minute with small files; product_shape() has those of the product.
struct ClusterShape {
  uint32_t metadata = 3;
  uint32_t chunk = 6;
  uint32_t newcomers = 0;  // how many of the chunk servers join later
  Duration newcomers_at = 15s;
  // From `newcomers_at` on, this many new metadata servers replace the first ones, one at a time.
  uint32_t successors = 0;
  uint32_t disks = 1;  // disks per chunk server
  uint64_t scrub_bytes_per_second = 0;
  uint32_t zones = 0;  // 0: each chunk server is a zone of its own
  // Returns the server's zone, or 0 if it declares none. Servers and zones count from 1.
  uint32_t zone_of_chunk_server(uint32_t number) const {
    return zones == 0 ? 0 : (number - 1) % zones + 1;
  }
  std::vector<NetworkSite> sites = {};
  Duration site_latency{};  // extra one-way latency between nodes of different sites
  std::optional<NetworkShape> network = {};  // absent: low latency and unlimited bandwidth
  bool numeric_addresses = false;            // servers know each other by IP address, not by name
  // Chunk servers have disks of different sizes, and placement prefers more free space.
  bool uneven_disks = false;
  std::string policy = "rs-4-2";
  uint64_t block_bytes = 1 << 20;
  uint32_t cell_bytes = 16 << 10;
  uint32_t inline_bytes = 4 << 10;
  // The initial cluster version; absent for the newest. The object clients, or else the open-file
  // clients, upgrade the cluster before faults begin.
  std::optional<uint32_t> version;
  // The highest cluster version that the older build knows. The cluster starts at that version.
  std::optional<uint32_t> older_build;
  std::vector<std::string> older_servers;  // servers that start with the older build; empty: all
  Partitioning groups;
  // Background work without a setting here runs within seconds, not hours (server_settings.h).
  bool scaled = true;
  // Settings that a run may push to extreme values.
  uint64_t snapshot_after_bytes = 0;   // log bytes between Raft snapshots; 0: the default
  std::optional<uint64_t> log_tail;    // entries kept after a snapshot; absent: the default
  uint64_t reserve_bytes = 256 << 10;  // space reserved on each metadata server's disk
  Duration session_silence = 600s;
  Duration lease_silence = 60s;
  Duration claim_silence = 30s;  // a mount's lease time; it renews six times as often
  uint32_t removal_step = 512;   // entries of a removed tree that one log entry deletes
  Duration deletion_grace = 600s;
  Duration rebuild_after = 3s;     // the wait before a dead chunk server's shards are rebuilt
  Duration operation_limit = 10s;  // the clients' timeout for one operation
  Duration tick = 20ms;            // the Raft tick; equals the product's default
  Duration latency_max = 500us;
  // Servers have modelled processors, this many times slower than sim/world/processor.h assumes.
  uint32_t processor_slowdown = 0;    // 0: the servers' work takes no time
  Duration connection_timeout = 20s;  // how long a sender retransmits without a reply
  int32_t drift_ppm_max = 0;
  // Overrides the drift for metadata servers: one clock is this much slow, the others fast.
  int32_t metadata_drift_ppm = 0;
  std::optional<uint64_t> lease_drift_percent;  // absent: no leader lease
  bool pack = false;                            // clients put small files into packs
  uint32_t copy_step_blocks = 0;                // as in nodes::ClientOptions
  bool known_content = false;                   // two directories share blocks, one has digests
  bool stand_ins = true;       // stand-in replicas, as set by `dogfs admin stand-ins`
  Duration append_idle = 30s;  // an append block is sealed after this time without a record
  uint64_t compaction_bytes_per_second = 8 << 20;
  Duration compact_after = 600s;  // how long a pack block is sparse before compaction
  Duration cold_after{};          // if not 0, even a few inline files leave memory at this age
  Security security = Security::kOff;
  Duration capability_period = 5s;
  bool users =
      false;  // the clients of appends and of open files have a user's key, not the root key
  bool buggify = false;
  bool operator==(const ClusterShape&) const = default;
};

// Returns a shape in which every setting has the product's default.
ClusterShape product_shape();

// The relative frequencies of the clients' operations.
struct Mix {
  uint32_t put = 0, get = 0, stat = 0, list = 0, mkdir = 0, rename = 0, remove = 0, copy = 0;
  uint32_t truncate = 0, concatenate = 0, quota = 0, use = 0, attributes = 0;
  uint32_t replace = 0;  // conditional puts over the version that a stat just returned
  uint32_t total() const {
    return put + get + stat + list + mkdir + rename + remove + copy + truncate + concatenate +
           quota + use + attributes + replace;
  }
  bool operator==(const Mix&) const = default;
};

struct Workload {
  Duration from{};
  Duration until = 40s;
  uint32_t clients = 4;
  Mix mix;
  uint64_t size_min = 0;
  uint64_t size_max = 64 << 10;
  uint32_t at_once = 1;   // concurrent operations per client
  std::string site = {};  // the clients' network site; empty: none
  uint32_t paths = 24;    // the number of paths that the clients share
  // If not 0, replaces `paths`: paths have up to `depth` components below two directories, chosen
  // from only `names` names, so that files and directories collide.
  uint32_t depth = 0;
  uint32_t names = 3;
  Duration think = 100ms;  // a client's mean pause between operations; at most twice this
  uint32_t contents = 0;   // half of the puts share this many contents; 0: all are unique
  // Operations that arrive in a second, of all these clients together, whether or not earlier ones
  // were answered (files/arrivals.h). 0: clients wait for their answers, and think.
  uint32_t rate = 0;
  uint32_t under_way_max = 64;  // with a rate, each client's in-flight limit; more are refused
  bool operator==(const Workload&) const = default;
};

// Clients that append records to files of their own (append_load.h).
struct Appending {
  uint32_t clients = 0;
  uint32_t at_once = 1;  // concurrent appends per client
  uint32_t files = 2;
  uint64_t size_max = 4 << 10;  // the largest record size
  Duration think = 100ms;
  Duration until = 55s;
  std::string site = {};
  bool operator==(const Appending&) const = default;
};

// Clients that read open files while they change them (reads/read_load.h).
struct Reading {
  uint32_t clients = 0;
  Duration think = 500ms;
  Duration until = 55s;
  bool encrypted = false;  // encrypts their directory and rotates keys (encryption/key_load.h)
  std::string site = {};
  bool operator==(const Reading&) const = default;
};

// Clients of the S3 API, which send requests to gateways (objects/object_load.h).
struct Objects {
  uint32_t clients = 0;
  uint32_t gateways = 1;
  uint32_t keys = 8;
  uint64_t size_max = 32 << 10;
  bool parts = false;         // some objects have a part of 5 MiB
  bool expiring_key = false;  // an access key is used before and after its expiry
  bool steady = false;        // no client stops in the middle of a request
  Duration think = 200ms;
  Duration until = 50s;
  std::string site = {};
  bool operator==(const Objects&) const = default;
};

// Mounts, and a client that accesses their files natively and by S3 (mounts/mount_load.h).
struct Mounts {
  uint32_t clients = 0;  // the number of mounts
  uint32_t at_once = 2;  // processes of each mount
  Duration think = 300ms;
  Duration until = 55s;
  Duration timeout = 10s;  // a mount's timeout for one cluster operation
  bool trash = false;      // enables the cluster's trash
  bool hard = false;       // calls wait for the cluster, and ignore the timeout
  bool operator==(const Mounts&) const = default;
};

// Native, S3 and mounted clients on the same files (workloads/mixed/README.md).
struct Mixed {
  uint32_t clients = 0;  // clients of each kind: native, S3 and mounted
  Duration think = 200ms;
  Duration change_every = 400ms;  // the operator changes a setting about this often
  Duration until = 55s;
  bool operator==(const Mixed&) const = default;
};

// A workload that changes many files over simulated months (workloads/aging/README.md).
struct Aging {
  uint32_t files = 0;  // 0: the cluster does not age
  uint64_t size_min = 8 << 10;
  uint64_t size_max = 64 << 10;
  uint32_t months = 12;
  uint32_t churn_percent = 20;  // the percentage of files that change each month
  Duration trash{};             // how long removed files stay in the trash
  uint32_t full_in = 0;         // the month in which the disks fill up; 0: none
  std::string policy = {};      // the storage policy that the files are converted to
  uint32_t policy_in = 1;
  uint32_t raw_percent_max = 135;  // limits disk usage, relative to the policies' need
  bool operator==(const Aging&) const = default;
};

// The security events of a secure run (trust/trust_load.h). An interval of 0 means never.
struct Guarding {
  Duration move_at = 5s;  // when the transition of Security::kMoved begins
  // Mean interval at which the operator renews, replaces, retires or revokes credentials.
  Duration change_every{};
  Duration intrude_every{};  // mean interval between each intruder's attempts
  uint32_t key_makers = 2;   // clients that create access keys while the root key is replaced
  bool operator==(const Guarding&) const = default;
};

enum class FaultKind : uint8_t {
  // Like kill -9, with a restart after `duration`. With an `amount` n, the kill waits for the
  // node's n-th disk operation from then on.
  kKill,
  kPowerLoss,         // like kKill, but peers get no reset, and unsynced bytes are lost or torn
  kPause,             // freezes the process, like SIGSTOP
  kSlowProcessor,     // the processor is `amount` times slower
  kPartition,         // the victim and the others (or `peer`) do not hear each other
  kClog,              // the victim's links have high latency
  kReset,             // resets `amount` connections anywhere in the cluster
  kDiskErrors,        // EIO: `amount` of a million reads, writes and syncs fail
  kDiskSlow,          // the disk is `amount` times slower
  kDiskStall,         // no disk operation completes
  kBitRot,            // `amount` bits on the disk flip permanently
  kSectorErrors,      // `amount` sectors cannot be read any more
  kLostDisk,          // a power loss, after which the node boots with an empty disk
  kDeadDisk,          // one of a chunk server's disks fails; permanently without `duration`
  kDiskFull,          // only `amount` bytes of the disk remain free
  kWallClock,         // the clock jumps by `amount` milliseconds, and back after `duration`
  kMissingMount,      // a server starts without its disk, which is mounted later
  kPacketLoss,        // the victim's links lose `amount` of a million packets
  kBandwidth,         // the victim's links share `amount` bytes per second in each direction
  kCorruption,        // the victim's links change a byte in `amount` of a million packets
  kFailedSync,        // the next `amount` syncs of files fail, and drop dirty pages
  kMisdirectedWrite,  // the next `amount` writes reach another place of the disk
  kUpgrade,           // a server stops, and starts with the newest build after `duration`
  kRollBack,          // like kUpgrade, but with the older build
  kAdminUpgrade,      // an operator asks for `dogfs admin upgrade`
  kSlowNames,         // each of the victim's name look-ups takes `amount` milliseconds
  kMtu,               // the victim's links silently drop packets of more than `amount` bytes
  kNewAddress,        // a power loss, from which the machine returns with another IP address
};
// Whether the fault impairs a node's links (or those to its `peer`) without cutting them.
inline bool degrades_links(FaultKind kind) {
  return kind == FaultKind::kClog || kind == FaultKind::kPacketLoss ||
         kind == FaultKind::kBandwidth || kind == FaultKind::kCorruption || kind == FaultKind::kMtu;
}
inline bool changes_build(FaultKind kind) {
  return kind == FaultKind::kUpgrade || kind == FaultKind::kRollBack;
}
std::string_view fault_name(FaultKind kind);  // as in reports: "power_loss"

enum class Direction : uint8_t { kBoth, kIn, kOut };

// The protocol steps of metadata servers that can trigger a fault (targeted_faults.h).
enum class FaultStep : uint8_t {
  kElection,         // the root group elects a leader
  kReconfiguration,  // the root group's leader appends a configuration
  kLock,             // a participant commits a lock
  kProposal,         // a coordinator appends a decision
  kDecision,         // a coordinator commits a decision
  kUnlock,           // a participant commits an unlock
  kSplit,            // a group commits its split
  kConfirmation,     // a group commits the confirmation of its split
  kJoint,            // the leader of a moving group appends the joint configuration
  kFinal,            // the leader of a moving group appends the final configuration
  kGroupElection,    // any group elects a leader
  kTakeover,         // a group elects a leader whose log has an unapplied decision
  kFirstCommit,      // a leader of any group commits the first entry of its term
};
// In the order of FaultStep. A scenario writes "after_split", and the counter is
// "faults_after_split".
inline constexpr std::string_view kFaultStepNames[] = {
    "election",       "reconfiguration", "lock",         "proposal", "decision",
    "unlock",         "split",           "confirmation", "joint",    "final",
    "group_election", "takeover",        "first_commit"};
static_assert(std::size(kFaultStepNames) == static_cast<size_t>(FaultStep::kFirstCommit) + 1);
inline std::string_view step_name(FaultStep step) {
  return kFaultStepNames[static_cast<size_t>(step)];
}
inline bool is_of_transaction(FaultStep step) {
  return step >= FaultStep::kLock && step <= FaultStep::kUnlock;
}
inline bool is_role_of_step(std::string_view victim) { return victim.starts_with("step:"); }

struct Fault {
  Duration at{};
  FaultKind kind = FaultKind::kKill;
  std::string victim;
  std::string peer;  // the other end of a link fault; empty: all other nodes
  Direction direction = Direction::kBoth;
  uint64_t amount = 0;
  std::optional<Duration> duration;  // absent: until the faults end
  // From `at` on, the fault waits for the first of these steps, and then for that step's delay.
  std::map<FaultStep, Duration> after = {};
  bool exempt = false;  // exempt from the fault budget, as part of a scripted sequence
  // From `at` on, the fault repeats at this interval, up to `times` in all and before `until`.
  std::optional<Duration> every = {};
  std::optional<uint32_t> times = {};
  std::optional<Duration> until = {};
  bool backwards = false;  // a clock jump goes backwards
  bool operator==(const Fault&) const = default;
};

// times_of() returns the fault's start times in order: `at`, and each repetition before
// `faults_until`. It stops one beyond kRepetitionsMax, which a valid scenario never exceeds.
inline constexpr size_t kRepetitionsMax = 10'000;
std::vector<Duration> times_of(const Fault& fault, Duration faults_until);

struct Expectation {
  bool linearizable = true;
  bool durable = true;
  bool riskiest_first = false;  // checks the order of repairs (sim/check/storage/repair_order.h)
  uint64_t operations_min = 0;  // the fewest operations that must complete
  std::optional<Duration> write_gap_max;  // the longest gap between completed changes, under load
  std::optional<uint64_t> elections_max;  // the most elections won, including the first
  Duration heals_within = 60s;            // the deadline for every kind of operation to work again
  std::vector<ServiceLimit> service;      // limits on the degradation that clients see
  // Minimum values for the run's counters, which show that its faults took effect.
  std::map<std::string, uint64_t, std::less<>> situation;
  bool operator==(const Expectation&) const = default;
};

// An operator's procedure that is tested after the run, on a separate cluster (drills/drill.h).
enum class Drill : uint8_t {
  kNone,
  kMaintenance,
  kRollback,
  kRecovery,
  kOrphans,
  kBacklog,
  kLostGroup,
  kClock,
  kMemory,
  kLargeDisk,
  kLayout,
  kWire,
  kSites
};

struct Scenario {
  std::string name;
  std::string description;
  std::string source;            // the URL or citation of the incident report that is reproduced
  std::optional<uint64_t> seed;  // the default seed for commands that are given none
  ClusterShape cluster;
  std::vector<Workload> workload;
  Appending appending;
  Reading reading;
  Objects objects;
  Mounts mounts;
  Mixed mixed;
  Aging aging;
  Guarding guarding;
  std::vector<Fault> faults;
  std::vector<Fault> lasting;  // permanent faults, which begin when the other faults end
  // The mean interval at which an operator moves leadership or a member; 0: never.
  Duration operator_every{};
  Duration drain_every{};          // interval for starting or cancelling a chunk server's drain
  Duration status_every{};         // interval for checked status and ok-to-stop requests
  Duration inline_every{};         // interval for changing the inline size
  Duration backup_every{};         // the pause between two backups of a tree; 0: there are none
  Duration convert_every{};        // interval for converting a tree to another storage policy
  Duration tree_snapshot_every{};  // interval for taking and reading tree snapshots
  Duration restore_every{};        // interval for restoring a tree snapshot
  Drill drill = Drill::kNone;
  std::vector<std::string> catches;  // the planted bugs that it is meant to find
  Duration faults_until = 40s;       // all faults except `lasting` end at this time
  Duration until = 60s;              // the minimum length of the run
  bool within_budget = false;        // a fault that would exceed the budget is left out
  Expectation expect;
  bool operator==(const Scenario&) const = default;
};

// Calls `visit(name, member)` for each member of a scenario that describes clients, apart from the
// list `workload`. Each has `clients`, `think` and `until`. The file format, its checks and the
// shrinker know these members only from here.
template <class Visit>
void for_each_load(Visit visit) {
  visit("appending", &Scenario::appending);
  visit("reading", &Scenario::reading);
  visit("objects", &Scenario::objects);
  visit("mounts", &Scenario::mounts);
  visit("mixed", &Scenario::mixed);
}

// When the last clients stop, unless `expect.operations_min` keeps them going.
Duration loads_until(const Scenario& scenario);

// Returns text like "3s kill metadata:leader for 5s", for traces.
std::string describe(const Fault& fault);
// Returns a short label for the viewer, such as "killed" or "slow links (200 ms)".
std::string fault_in_words(const Fault& fault);

}  // namespace dogfs::sim
