#pragma once
// Admission: how a metadata server makes itself known to its group. A server with a blank data
// directory asks the leader to admit it, until the group's configuration reaches it. A server that
// has moved reports its new address. A server that hears no leader asks whether it is still a
// member: if another directory has replaced it, or it was restored from a copy, its state is set
// aside and it rejoins blank. Admission also saves the other members' addresses (peer_file.h).
//
// A server that is not admitted logs the reason and the remedy. Owned by the metadata node, which
// runs run(); one thread.

#include <optional>
#include <string>
#include <vector>

#include "core/env/env.h"
#include "core/env/repeated_warning.h"
#include "core/namespace/state_machine.h"
#include "nodes/metadata/membership/member_greetings.h"
#include "nodes/metadata/membership/peer_file.h"
#include "nodes/metadata/raft/raft_server.h"
#include "nodes/transport/metadata_calls.h"

namespace dogfs::proto {
class JoinGroupReply;
}

namespace dogfs::nodes {

class Admission {
 public:
  // `seeds` are addresses where members may be found; if empty, there is nobody to ask. `known` are
  // the addresses that the peer file already has or does not need.
  Admission(Env& env, RaftServer& raft, const metadata::StateMachine& state, SelfDescription self,
            std::vector<Address> seeds, PeerAddresses known);

  // Keeps this server's membership and address up to date, until cancelled.
  Task<> run();

 private:
  bool is_blank() const;
  bool has_news() const;
  bool is_copy() const { return raft_.starts().own() == StartHistory::Own::kCopy; }
  bool is_apart();
  void look_for_members();
  Task<> ask();
  Task<> ask_for_place();
  void take_place(const proto::JoinGroupReply& reply);
  Task<Result<proto::JoinGroupReply>> ask_leader(bool admit, bool returns);
  Task<> note_addresses();
  Task<Result<void>> write_down(PeerAddresses now);

  Env& env_;
  RepeatedWarning complaint_;
  RaftServer& raft_;
  const metadata::StateMachine& state_;  // holds the cluster map, which a restore replaces
  const SelfDescription self_;
  const std::vector<Address> seeds_;
  std::optional<MetadataCalls> calls_;  // calls the seeds and any members learned of
  MapVersion noted_;                    // the last cluster map version whose addresses were noted
  PeerAddresses known_;                 // the addresses in the peer file
  int looks_apart_ = 0;                 // consecutive checks that found no leader
};

}  // namespace dogfs::nodes
