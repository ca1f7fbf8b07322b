#pragma once
// Admission: how a metadata server makes itself known to its group: one whose data directory is
// blank asks the leader to be admitted, until the group's configuration reaches it; one that the
// cluster map has at another address says where it is now. One that hears of no leader asks what
// became of its place: when another directory has it, because this one was away for a while, or
// when this one was restored from a copy, what is here is set aside, and the server comes back
// blank. It also writes down where the others are (peer_file.h).
//
// Why a server is not admitted stands in its log, with the way out. Owned by the metadata node,
// which runs run(); one thread.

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
  // `seeds`: where members may be found; empty: there is nobody to ask. `known`: what the file
  // says, or has no need to say.
  Admission(Env& env, RaftServer& raft, const metadata::StateMachine& state, SelfDescription self,
            std::vector<Address> seeds, PeerAddresses known);

  // For ever.
  Task<> run();

 private:
  bool is_blank() const;
  bool has_news() const;
  bool is_copy() const { return raft_.starts().own() == StartHistory::Own::kCopy; }
  bool is_apart();
  void look_for_members();
  Task<> ask();
  Task<Result<void>> learn_from_leader(proto::JoinGroupReply reply);
  Task<> ask_for_place();
  void take_place(const proto::JoinGroupReply& reply);
  Task<Result<proto::JoinGroupReply>> ask_leader(bool admit, bool returns);
  Task<> note_addresses();
  Task<Result<void>> write_down(PeerAddresses now);

  Env& env_;
  RepeatedWarning complaint_;
  RaftServer& raft_;
  const metadata::StateMachine& state_;  // its map is another object after each restore
  const SelfDescription self_;
  const std::vector<Address> seeds_;
  std::optional<MetadataCalls> calls_;  // to the seeds, and to members that were heard of
  MapVersion noted_;                    // of the map
  PeerAddresses known_;                 // in the file
  int looks_apart_ = 0;                 // without a leader, one after the other
};

}  // namespace dogfs::nodes
