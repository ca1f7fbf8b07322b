#pragma once
// RaftPeers: how a Raft member reaches the others: which address a node has, and its messages in
// the frames of one connection. While that carries bulk data, copies of heartbeats take a second
// connection. Owned by the RaftServer; the rpc clients outlive it.
//
// A member that has moved is reached where it says, until the directory agrees. The directory has
// the addresses that the group has recorded. It is as old as the last applied entry, so until this
// server has caught up, the addresses that it was given outrank the directory.

#include <functional>
#include <map>
#include <set>
#include <span>
#include <vector>

#include "core/base/ids.h"
#include "core/env/env.h"
#include "core/env/network.h"
#include "core/proto/raft_codec.h"
#include "core/raft/messages.h"
#include "nodes/metadata/raft/peer_traffic.h"

namespace dogfs::rpc {
class Client;
}

namespace dogfs::nodes {

class RaftPeers {
 public:
  RaftPeers(Env& env, rpc::Client& client, rpc::Client& overtaking,
            std::map<NodeId, Address> addresses)
      : env_(env), client_(client), overtaking_(overtaking), addresses_(std::move(addresses)) {}

  // The text of an address, or nothing. Outlives this, or is replaced.
  using Directory = std::function<std::string_view(NodeId)>;
  void set_directory(Directory directory) { directory_ = std::move(directory); }
  void learn(NodeId node, Address address) { addresses_[node] = std::move(address); }
  // The member itself has named this address. Ignored while it is connected at another. A claim
  // that is not `vouched` for is also ignored while its node is connected with another store.
  void note_claim(const raft::Member& member, Address claimed, bool vouched);
  // Call whenever the directory is up to date. From then on it outranks the given addresses. Drops
  // the claims that it confirms, those at which nobody answers, and those of members that are being
  // replaced or have left.
  void trust_directory(const raft::Configuration& configuration);
  // The servers that have left the root group, and still belong to another group of this server.
  // The cluster map follows their moves no more, so their claims last.
  void set_leaving(std::set<raft::Member> leaving) { leaving_ = std::move(leaving); }
  bool is_leaving(const raft::Member& member) const { return leaving_.contains(member); }
  bool trusts_directory() const { return trusts_directory_; }

  // Reads the estimates of the links to these members and to all receivers, if that is due.
  void measure(const raft::Configuration& configuration);
  uint64_t measurements() const { return measurements_; }
  raft::Links links(const raft::Configuration& configuration, Duration tick) const;
  // To the farthest server that is connected.
  Duration round_trip() const { return round_trip_; }
  size_t piece_bytes(NodeId node) { return traffic_[node].piece_bytes(); }
  // A connection to or from this node seems stalled, so the next heartbeats and replies are copied.
  void note_stall(NodeId node) { traffic_[node].stalled(env_.now()); }

  // Best effort, in order per receiver, never waits. A message to a node without an address is
  // lost.
  void send(std::span<const raft::Message> messages);

  // While a bundle lives, messages are held back. Then each receiver gets its messages together.
  class Bundle {
   public:
    explicit Bundle(RaftPeers& peers) : peers_(peers) { ++peers_.bundles_; }
    ~Bundle() {
      if (--peers_.bundles_ == 0) peers_.flush();
    }
    Bundle(const Bundle&) = delete;
    Bundle& operator=(const Bundle&) = delete;

   private:
    RaftPeers& peers_;
  };
  // So many frames of messages were sent so far.
  uint64_t frames_sent() const { return frames_sent_; }

  // One piece of a snapshot file, named by its offer.
  using Piece = proto::RaftSnapshotPieceRequest;
  // Where the receiver wants to go on: file_bytes when all of it is durable and installed there.
  // kUnavailable when the node has no address, otherwise as rpc::Client::call.
  Task<Result<uint64_t>> send_piece(Piece piece);

  // Empty host when unknown.
  const Address& address(NodeId node) const;

 private:
  struct Claim {
    StoreId store;
    Address address;
    Instant made;
  };
  void flush();
  void overtake(NodeId node, std::span<const raft::Message> messages);

  Env& env_;
  rpc::Client& client_;
  rpc::Client& overtaking_;
  std::map<NodeId, PeerTraffic> traffic_;
  Instant next_measurement_ = Instant::min();
  uint64_t measurements_ = 0;
  Duration round_trip_{};
  std::map<NodeId, Claim> claims_;
  std::set<raft::Member> leaving_;
  std::map<NodeId, std::vector<raft::Message>> unsent_;  // by receiver
  int bundles_ = 0;
  uint64_t frames_sent_ = 0;
  std::map<NodeId, Address> addresses_;
  Directory directory_;
  bool trusts_directory_ = false;
  // Of what the directory said last: text and the same, parsed.
  mutable std::map<NodeId, std::pair<std::string, Address>> parsed_;
};

}  // namespace dogfs::nodes
