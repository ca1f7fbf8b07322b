#pragma once
// MergedLog: the logs of all metadata groups as one, in the order in which their entries were first
// seen committed. No effect of an entry is visible before that moment, so this order respects real
// time. The merged index of an entry is its place in that order, from 1. With one group it is the
// log index.
//
// Each group has a ShadowReplica. That of a new group begins with the state that the shadow of its
// parent splits off. Pure; owned by whoever follows the run.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "core/base/time.h"
#include "sim/check/floors.h"
#include "sim/check/groups/outcome_watch.h"
#include "sim/check/groups/request_watch.h"
#include "sim/check/raft/shadow_replica.h"
#include "sim/check/snapshots/snapshot_watch.h"
#include "sim/check/storage/spread_watch.h"
#include "sim/check/storage/weakening_watch.h"

namespace dogfs::sim {

// Records when a group's next log entry was first seen committed.
struct FirstCommit {
  GroupId group;
  Instant when;
};

class MergedLog {
 public:
  using LedgerOf = std::function<const RaftSafety&(GroupId)>;

  // `order` lists the commits of all groups, and only grows. It must outlive this object, as must
  // `violations` and the committed logs that `ledger_of` returns.
  MergedLog(const std::vector<FirstCommit>& order, LedgerOf ledger_of, ShadowReplica::Decode decode,
            Violations& violations);
  MergedLog(const MergedLog&) = delete;
  MergedLog& operator=(const MergedLog&) = delete;

  // follow() replays the entries that some replica has applied, and finish() all committed entries.
  void follow();
  void finish();
  bool is_whole() const;

  bool partitioned() const { return groups_.size() > 1; }
  // The committed commands, by merged index. Internal steps, redirects to other groups and
  // unfinished entries are left out: they change nothing that a client sees.
  const std::vector<CommittedCommand>& commands() const { return commands_; }
  // The rows of all groups as one state. Its tables last until the next entry is applied.
  const metadata::StateMachine& state() const;
  // Like state(), but valid only for the rows of one slot (partition of the key space), which
  // seldom needs a merge of all groups. Slot 0 has the settings and the cluster map.
  const metadata::StateMachine& state_of_slot(Slot slot) const;
  // Returns each group's own tables, without the cost of merging them.
  std::vector<const metadata::Tables*> tables() const;
  const SnapshotWatch& snapshots() const { return snapshots_; }
  LogIndex applied() const { return applied_; }
  // Returns kCorrupt if the groups disagree, or if a group miscounts the results of its sessions.
  Result<> check_groups() const;

  std::vector<GroupId> groups() const;
  const ShadowReplica& shadow(GroupId group) const { return groups_.at(group).shadow; }

  // Converts a log position from a server to its merged index. Nothing if it is not applied.
  std::optional<LogIndex> merged(LogIndex position) const;
  // Returns the merged index of the last entry that was committed before `when`.
  LogIndex reached_before(Instant when) const;
  Instant committed_at(LogIndex merged) const { return order_.at(merged.value - 1).when; }

  void count(Tally& tally) const;

 private:
  struct Group {
    ShadowReplica shadow;
    LogIndex base;                 // the index of the split that made the group; 0 for the root
    std::vector<LogIndex> merged;  // the merged indexes of the entries from `base` on
  };

  bool next_is_applied() const;
  bool take_next();
  void take_command(GroupId group, CommittedCommand committed);
  bool add_group(GroupId parent, const metadata::Snapshot& split);

  const std::vector<FirstCommit>& order_;
  const LedgerOf ledger_of_;
  const ShadowReplica::Decode decode_;
  Violations& violations_;
  std::map<GroupId, Group> groups_;
  std::vector<CommittedCommand> commands_;
  RequestWatch requests_;
  OutcomeWatch outcomes_;
  SpreadWatch spread_;
  SnapshotWatch snapshots_{violations_};
  WeakeningWatch weakenings_{violations_};
  LogIndex applied_;      // the merged index of the last applied entry
  bool stopped_ = false;  // a violation has stopped the replay
  mutable metadata::StateMachine joined_;
  uint64_t referrals_ = 0;
  uint64_t decided_ = 0;
  uint64_t locked_out_ = 0;
};

}  // namespace dogfs::sim
