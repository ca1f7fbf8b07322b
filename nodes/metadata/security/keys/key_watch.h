#pragma once
// KeyWatch: a metadata server's knowledge of the master keys of the others. Once the ring has keys,
// the root group's leader asks them every second. So does a server that lacks the ring's master
// key, and it hands the groups that it leads to servers that hold the key. Owned by the metadata
// node; one thread.

#include <functional>
#include <map>
#include <optional>

#include "core/proto/messages.h"
#include "core/rpc/server.h"
#include "core/trust/principal.h"
#include "nodes/metadata/security/keys/held_keys.h"

namespace dogfs::nodes {

class KeyWatch {
 public:
  KeyWatch(Env& env, HeldKeys& held, MetadataGroup& root, RaftPeers& peers, rpc::Client& client)
      : env_(env), held_(held), root_(root), peers_(peers), client_(client), wanted_(env) {}

  using LedGroups = std::function<std::vector<MetadataGroup*>()>;
  // Polls the other servers' keys and hands groups over, until cancelled.
  Task<> run(LedGroups led);

  // The master keys of this server now, and of the others as reported in the last seconds.
  KeyInventory inventory() const;
  // Asks all members now, and the server that is about to join.
  Task<KeyInventory> poll_key_holders(std::optional<KeyHolder> newcomer = {});
  // For callers that cannot wait: a poll of the servers that began after the first call with this
  // `request`. kUnavailable until there is such a poll.
  Result<KeyInventory> inventory_for(const std::string& request);
  // Whether this server lacks the key, and will hand the group to a server that holds it.
  bool expects_successor(MetadataGroup& group);

  // Answers ask_key_holders(). kUnavailable: the key file hangs.
  Task<Result<rpc::Reply>> answer(trust::Role caller, KeyCommand command);
  void describe(trust::Role caller, proto::MetadataStatusReply& reply) const;

 private:
  KeyHolder server(NodeId node) const;
  KeyHolder self() const;
  std::vector<raft::Member> successors(MetadataGroup& group) const;
  void hand_over(MetadataGroup& group);

  struct Handover {
    Term term;
    Instant again_at;
  };
  struct Request {
    uint64_t round = 0;  // the polling round that the request waits for
    Instant expires;
  };

  Env& env_;
  HeldKeys& held_;
  MetadataGroup& root_;
  RaftPeers& peers_;
  rpc::Client& client_;
  Event wanted_;
  std::vector<KeyHolder> others_;
  Instant others_expire_;
  uint64_t rounds_begun_ = 0;
  uint64_t rounds_ended_ = 0;
  std::map<std::string, Request> requests_;
  std::map<GroupId, Handover> handovers_;
};

}  // namespace dogfs::nodes
