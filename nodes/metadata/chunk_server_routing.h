#pragma once
// ChunkServerRouting: how the root group's leader sends chunk servers to the other metadata
// servers. It says who leads each group, who has work for which chunk server, and who gathers whose
// keep-alive pulses. It learns all that from the servers' status reports. partition/README.md has
// the protocol. Owned by the metadata node; one thread.

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/env/env.h"
#include "core/proto/messages.h"
#include "nodes/metadata/partition/group_options.h"

namespace dogfs::proto {
struct ChunkServerSummary;
struct LeaderTable;
}  // namespace dogfs::proto

namespace dogfs::nodes {

class GroupDirectory;
class GroupReplica;
class MetadataGroup;
class RaftPeers;

// Whether chunk servers fetch work from each metadata group's leader directly. If so, `admin
// upgrade` has checked that all of them can.
bool chunk_servers_call_leaders(const MetadataGroup& root);

class ChunkServerRouting {
 public:
  ChunkServerRouting(Env& env, const GroupOptions& options, GroupReplica& root,
                     GroupDirectory& directory, const RaftPeers& peers);

  bool in_force() const;
  // Adds routing to a heartbeat's reply. The heartbeat must have passed the rollback check.
  void direct(const proto::HeartbeatRequest& request, proto::HeartbeatReply& reply);
  void answer_status_report(const proto::GroupNews& news, proto::GroupNews& answer);
  // Changes the fencing token, so that each chunk server next sends a full heartbeat.
  void call_for_heartbeats();

 private:
  struct Server {
    Instant heard;
    std::string address;
    std::vector<NodeId> awaited;  // the chunk servers that it wants to hear from, sorted
  };

  void refresh();
  void take(const proto::ChunkServerSummary& summary);
  std::string address_of(NodeId server) const;
  proto::LeaderTable leaders() const;
  std::string gatherer_of(NodeId node) const;

  Env& env_;
  const uint32_t gather_pulses_from_;
  GroupReplica& root_;
  GroupDirectory& directory_;
  const RaftPeers& peers_;
  // A random fencing token. It changes when leadership or the RollbackGuard's verdict changes. A
  // Raft term would not do, because terms repeat after a rollback.
  uint64_t fencing_token_ = 0;
  Term term_;
  bool trusted_ = false;
  std::map<NodeId, Server> servers_;  // metadata servers that reported recently
};

}  // namespace dogfs::nodes
