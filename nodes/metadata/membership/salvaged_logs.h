#pragma once
// The intact log entries and Raft snapshots in the data directory of a metadata server that does
// not run, for a forced recovery from damaged directories (README.md). Reading changes nothing.

#include <map>
#include <optional>

#include "core/raft/log_merge.h"
#include "core/wal/snapshot_file.h"
#include "nodes/server/data_directory.h"

namespace dogfs::nodes {

struct SalvagedGroup {
  raft::LogMerge records;
  raft::SnapshotMeta snapshot;  // of the newest intact file; index 0: there is none
  wal::SnapshotPlace place;     // of that file

  // The best log that these pieces give. Nothing: it has no beginning.
  std::optional<raft::Recovered> log(GroupId group) const;
};

struct SalvagedLogs {
  chunk::StoreIdentity identity;
  std::map<GroupId, SalvagedGroup> groups;
};

// Reads the directory's present log. If that has never held an entry, reads the latest log that
// the server has set aside. kNotFound: there is neither.
Task<Result<SalvagedLogs>> salvage_logs(Env& env);

// Sets the present log aside, and leaves a directory without identity, log and snapshots.
// salvage_logs() finds the same entries afterwards, and also if this is cut off.
Task<Result<void>> clear_for_new_log(Env& env);

}  // namespace dogfs::nodes
