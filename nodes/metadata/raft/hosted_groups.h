#pragma once
// HostedGroups: the Raft groups of one server, over one write-ahead log and one connection to each
// peer. It ticks all groups together, gives each message to its group, and starts the groups that
// split off (nodes/metadata/partition/README.md). Owned by the RaftServer; one thread.
//
// When any group fails, run() ends and the server must stop: the groups share its disk.

#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "nodes/metadata/raft/raft_host.h"

namespace dogfs::nodes {

// Makes the empty state of a group other than the root group.
using MakeState = std::function<std::unique_ptr<ReplicatedState>()>;

class HostedGroups {
 public:
  static constexpr size_t kGroupsMax = 1024;  // the limit per server

  struct Options {
    RaftHostOptions root;  // the other groups differ only in their ids
    uint64_t segment_bytes = 0;
    MakeState make_state;  // empty: the server hosts only the root group
  };
  // `root`: the parts of the root group, of which all others share the log, peers and observer.
  HostedGroups(Env& env, Options options, RaftHostParts root,
               std::map<GroupId, raft::Recovered> recovered);
  HostedGroups(const HostedGroups&) = delete;
  HostedGroups& operator=(const HostedGroups&) = delete;

  // Loads all snapshots, then drives the groups until one fails or this is cancelled.
  Task<Result<void>> run();

  // Delivers one frame's Raft messages to their groups. The replies also leave in one frame.
  void receive(std::vector<raft::Message> messages);
  Task<Result<uint64_t>> receive_snapshot_piece(RaftPeers::Piece piece);

  RaftHost& root() { return *root_; }
  // Null for a group that this server does not host.
  RaftHost* find(GroupId group) const;
  // All hosted groups, ordered by id. A host lives as long as this object.
  std::vector<RaftHost*> hosts() const;
  // Calls `added` for each group but the root group: now for present groups, later for new ones.
  using Added = std::function<void(RaftHost&, ReplicatedState&)>;
  void watch(Added added);

 private:
  struct Hosted {
    std::unique_ptr<ReplicatedState> state;  // null for the root group
    std::unique_ptr<RaftHost> host;
  };
  // The latest split of a group, as this server applied it.
  struct LatestSplit {
    LogIndex index;
    Instant awaited_since;
  };

  RaftHost& add(GroupId group, raft::Recovered recovered);
  RaftHost* find_or_start(GroupId group);
  RaftHost* host_for_envelope(const raft::Envelope& envelope);
  Result<void> split_off(GroupId parent, ReplicatedState::Split split, raft::SnapshotMeta birth);

  Task<> drive(Nursery& children);
  Task<> drive_host(RaftHost& host);
  Task<> tick_loop();
  Task<> upkeep_loop();
  void confirm_split(RaftHost& parent);
  void free_oldest_segment();

  Env& env_;
  const Options options_;
  const RaftHostParts parts_;
  std::map<GroupId, Hosted> groups_;
  std::map<GroupId, LatestSplit> births_;  // keyed by the parent group
  Added added_;
  RaftHost* root_ = nullptr;
  Nursery* children_ = nullptr;  // set only while the groups are running
  std::optional<Error> failure_;
  Event failed_;
};

}  // namespace dogfs::nodes
