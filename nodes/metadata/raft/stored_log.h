#pragma once
// The Raft log of a metadata server that does not run, read from its data directory. Changes
// nothing.

#include <map>

#include "core/base/error.h"
#include "core/chunk/store_identity.h"
#include "core/env/env.h"
#include "core/raft/types.h"
#include "core/wal/recovery.h"

namespace dogfs::nodes {

// The identity of the directory's owner. kNotFound: this is not a metadata server's directory.
Task<Result<chunk::StoreIdentity>> identity_of_log(Env& env);
// The options that open this directory's log.
wal::Options stored_log(const chunk::StoreIdentity& identity);
// The logs from which a server would start. They may end with uncommitted entries. kCorrupt.
using StoredLogs = std::map<GroupId, raft::Recovered>;
Task<Result<StoredLogs>> read_stored_logs(Env& env, chunk::StoreIdentity identity);
// Like read_stored_logs(), for the root group alone.
Task<Result<raft::Recovered>> read_stored_log(Env& env, chunk::StoreIdentity identity);

}  // namespace dogfs::nodes
