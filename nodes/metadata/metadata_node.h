#pragma once
// MetadataNode: one metadata server: the replicated state, the calls it answers and, while it
// leads, the loops that keep the cluster in order. The object lives in the frame of the node's root
// task, in either world.
//
// A server whose data directory counts no more begins anew by itself, with a blank one.

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/placement/policy.h"
#include "nodes/metadata/leader/append_tasks.h"
#include "nodes/metadata/leader/deletion.h"
#include "nodes/metadata/leader/expiry.h"
#include "nodes/metadata/leader/liveness.h"
#include "nodes/metadata/leader/repair.h"
#include "nodes/metadata/leader/rewriting/rewrite_options.h"
#include "nodes/metadata/leader/trash.h"
#include "nodes/metadata/membership/admission.h"
#include "nodes/metadata/partition/group_options.h"
#include "nodes/metadata/raft/raft_server.h"
#include "nodes/metadata/security/keys/master_key_source.h"
#include "nodes/metadata/state/metadata_state.h"
#include "nodes/server/trust_options.h"

namespace dogfs::nodes {

// What a new cluster is to be. Its first leader records it; later it is ignored.
struct Founding {
  placement::Policy policy;  // of directories that set none
  uint64_t block_bytes = limits::kBlockBytesDefault;
  uint32_t cell_bytes = limits::kCellBytesDefault;
  uint32_t inline_bytes = limits::kInlineBytesDefault;
  std::optional<uint32_t> cluster_version = {};  // absent: the newest; lower to try an upgrade
};

struct MetadataNodeOptions {
  RaftServerOptions raft;
  std::string name;  // of this server, if no peer is it
  std::string zone;  // empty: as in core/placement/sites.h
  Address listen;
  std::function<void()> listening;  // called when it does
  std::function<void()> relayed;    // if given, called for each request that it passed on
  Address advertise;                // where others reach it, if no peer is it; empty: `listen`
  Founding founding;
  // The server acts as a build that knows cluster versions only up to this one. Absent: all.
  std::optional<uint32_t> newest_version;
  ExpiryOptions expiry;
  DeletionOptions deletion;
  RewriteOptions rewrites;
  RepairOptions repair;
  LivenessOptions liveness;
  GroupOptions groups;
  TrustOptions trust;
  Duration report_every = std::chrono::hours(6);  // that chunk servers tell of all their shards
  MasterKeySource master_key;
  uint64_t memory_limit_bytes = 0;  // 0: that of the machine or the cgroup, which also caps it
  uint64_t rows_per_turn = metadata::kRowsPerTurn;  // of background work
  metadata::RowCounts* rows_read = nullptr;         // if given, counts this server's reads
  uint64_t* refused_for_overload = nullptr;         // likewise, those refusals
  std::function<void()> release_memory;             // if given, returns free memory to the system
};

class OwnTrust;

class MetadataNode {
 public:
  MetadataNode(Env& env, MetadataNodeOptions options);
  ~MetadataNode();
  MetadataNode(const MetadataNode&) = delete;
  MetadataNode& operator=(const MetadataNode&) = delete;

  // Serves until it fails or is cancelled. Errors of RaftServer::open; kPrecondition, too: the
  // directory is blank, and there is nobody who has what it held; kExists: the address is in use;
  // kIo: the disk failed.
  Task<Result<void>> run();

 private:
  struct Parts;
  Task<Result<void>> live();
  Task<Result<void>> check_not_lost();
  Task<> serve(Nursery& children, std::unique_ptr<Listener> listener);
  Task<> announce();
  Task<> stay_trusted();
  uint32_t newest_version() const;
  SelfDescription self() const;
  std::vector<Address> seeds() const;
  Task<> learn_addresses();
  std::vector<metadata::Operation> missing() const;
  bool is_news(const placement::Node& known) const;

  Env& env_;
  const MetadataNodeOptions options_;
  const std::unique_ptr<OwnTrust> trust_;
  std::optional<MetadataState> state_;
  std::unique_ptr<Parts> parts_;
  PeerAddresses known_;
  std::optional<Error> failure_;
};

}  // namespace dogfs::nodes
