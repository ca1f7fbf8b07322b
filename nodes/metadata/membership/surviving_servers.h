#pragma once
// The first step of a forced recovery (group_recovery.h): reads the survivors' directories, and
// merges their logs by entry if any directory is damaged. Changes nothing on disk.

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/raft/log.h"
#include "nodes/metadata/membership/group_recovery.h"
#include "nodes/metadata/membership/salvaged_logs.h"
#include "nodes/metadata/raft/stored_log.h"

namespace dogfs::nodes {

// Takes the place of kRecoveringFile in a cluster of one group, and keeps servers from starting,
// too.
inline constexpr const char* kRecoveringOneGroupFile = "recovering-one-group";

// Where the snapshot is stored that a log continues.
struct SnapshotSource {
  const SurvivingDirectory* directory = nullptr;
  wal::SnapshotPlace place;
};

struct SurvivingServer {
  const SurvivingDirectory* directory = nullptr;
  chunk::StoreIdentity identity;
  StoredLogs logs;
  std::string mark = {};         // the file that an interrupted recovery has left, if any
  std::set<GroupId> tombstones;  // these groups have moved away, and left no state
  std::string damage = {};       // why the server cannot use its own log; empty: it can
  std::map<GroupId, SalvagedGroup> salvaged = {};
  std::map<GroupId, SnapshotSource> sources = {};  // of salvaged and merged logs

  bool is_marked() const { return !mark.empty(); }
  bool is_damaged() const { return !damage.empty(); }
  // The entry that admitted a damaged server to the root group may be lost.
  bool is_member(GroupId group, const raft::Configuration& members) const {
    return members.contains(self()) || (group == kRootGroup && is_damaged());
  }
  SnapshotSource source_of(GroupId group) const {
    return sources.contains(group) ? sources.at(group)
                                   : SnapshotSource{directory, snapshots_of(group)};
  }
  raft::Log log_of(GroupId group) const { return raft::Log(raft::Recovered(logs.at(group))); }
  raft::Member self() const { return {identity.node, identity.store}; }
  wal::SnapshotPlace snapshots_of(GroupId group) const {
    return {kSnapshotDirectory, identity.cluster, identity.store, group};
  }
  Result<void> run(const DirectoryWork& work) const {
    const auto done = directory->run(work);
    return done ? done : fail(done.error().in(directory->name));
  }
};

inline bool is_lost_or_corrupt(const Error& error) {
  return error.is(Code::kCorrupt) || error.is(Code::kNotFound);
}

// Sorted by node. The logs of a damaged server end before their first gaps.
Result<std::vector<SurvivingServer>> read_servers(
    const std::vector<SurvivingDirectory>& directories);

struct MergeOutcome {
  std::map<GroupId, LogIndex> highest;  // the highest index that any record of a group names
  std::vector<std::string> losses;      // a line for each group with a gap that no copy fills
};
// Gives the members of each group the best log that all intact entries make. kCorrupt: a group has
// no intact snapshot. kPrecondition: the logs have different histories.
Result<MergeOutcome> merge_logs(std::vector<SurvivingServer>& servers);

}  // namespace dogfs::nodes
