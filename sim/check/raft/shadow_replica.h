#pragma once
// ShadowReplica: one more replica of the metadata, outside the cluster, that applies the committed
// ledger from its first entry on, never crashes and never restores a snapshot. Each replica's
// digest must be its digest at the same index; its answers tell the other oracles what the log
// means. It may follow the run, so that an oracle can ask for the state of this moment.

#include <functional>
#include <optional>
#include <vector>

#include "core/namespace/state_machine.h"
#include "core/raft/types.h"
#include "sim/check/linearizability.h"
#include "sim/check/raft/raft_safety.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

class ShadowReplica {
 public:
  using Decode = std::function<Result<metadata::Command>(const raft::Entry&)>;

  // `raft` and `violations` must outlive this object. A group that was split off begins with
  // `state`.
  ShadowReplica(const RaftSafety& raft, Decode decode, Violations& violations,
                metadata::StateMachine state = {});

  // Applies the entries that some replica has applied. No later entry can have had an effect.
  void follow();
  // Applies the whole ledger. Reports kStateDigest if a replica differs, and kCommittedLedger for a
  // gap or an entry that is not a command. Stops at the first violation.
  void finish();
  // Whether every committed entry has been applied.
  bool is_whole() const { return !stopped_ && next() >= raft_.ledger().size(); }

  // Whether some real replica has already applied the next entry.
  bool next_is_applied() const;
  // Applies one entry. Returns false after reporting a violation, as finish() does.
  bool step();
  std::optional<metadata::Snapshot> take_split() { return state_.take_split(); }

  const std::vector<CommittedCommand>& commands() const { return commands_; }
  const metadata::StateMachine& state() const { return state_; }

 private:
  size_t next() const { return state_.applied().value; }  // index into the ledger and digests
  bool take_next();
  bool has_digest_of_replicas();
  bool apply(const raft::Entry& entry);

  const RaftSafety& raft_;
  const Decode decode_;
  Violations& violations_;
  metadata::StateMachine state_;
  std::vector<CommittedCommand> commands_;
  bool stopped_ = false;  // a violation has stopped the replay
};

}  // namespace dogfs::sim
