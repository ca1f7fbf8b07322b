#pragma once
// ChunkDirections: how the root group's leader sends chunk servers to the other metadata servers.
// It says who leads each group, who has work for which chunk server, and who gathers whose pulses.
// It learns all that from the servers' news. partition/README.md has the protocol. Owned by the
// metadata node; one thread.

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

// Whether chunk servers call the groups' leaders. `admin upgrade` has made sure that all of them
// can.
bool chunk_servers_call_leaders(const MetadataGroup& root);

class ChunkDirections {
 public:
  ChunkDirections(Env& env, const GroupOptions& options, GroupReplica& root,
                  GroupDirectory& directory, const RaftPeers& peers);

  bool in_force() const;
  // Adds to the reply to a heartbeat whose testimony was heard.
  void direct(const proto::HeartbeatRequest& request, proto::HeartbeatReply& reply);
  void answer_news(const proto::GroupNews& news, proto::GroupNews& answer);
  // Begins a new tenure, so that each chunk server sends a heartbeat in place of its next pulse.
  void call_for_heartbeats();

 private:
  struct Server {
    Instant heard;
    std::string address;
    std::vector<NodeId> awaited;  // sorted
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
  // A random number for the time in which this server leads and its RollbackGuard keeps its mind.
  // A term would not do: after a rollback, terms come again.
  uint64_t tenure_ = 0;
  Term term_;
  bool trusted_ = false;
  std::map<NodeId, Server> servers_;  // metadata servers whose news came a moment ago
};

}  // namespace dogfs::nodes
