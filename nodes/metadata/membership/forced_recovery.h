#pragma once
// Forced recovery: the last resort when a majority of the metadata servers is lost for good. It
// works on the data directory of one survivor whose server does not run, and makes that the only
// voter of the group: the server started on it leads, and others join it with blank directories.
//
// Acknowledged changes that the survivor does not hold are lost. Their ids are not reused: the
// incarnation in every new id is raised. The lost servers must never come back with their old
// directories, or they would be the old cluster beside the new one.

#include <map>
#include <string>
#include <vector>

#include "core/base/error.h"
#include "core/chunk/store_identity.h"
#include "core/env/env.h"
#include "core/raft/output.h"
#include "core/raft/types.h"

namespace dogfs::nodes {

// The Raft state in a surviving server's data directory.
struct Survivor {
  ClusterId cluster;
  raft::Member self;
  raft::HardState hard_state;
  raft::SnapshotMeta snapshot;
  raft::LogPosition last;
  raft::Configuration configuration;  // the membership at the end of the survivor's log
};

// Changes nothing. kNotFound: the directory belongs to nobody; kCorrupt: its log or its snapshot is
// damaged; kPrecondition: its configuration does not name it, so it was no member.
Task<Result<Survivor>> inspect_survivor(Env& env);

// What may be lost and what will be done, in lines for a person.
std::vector<std::string> describe(const Survivor& survivor);

// Makes the survivor the only voter; durable on return. Errors of inspect_survivor(), kNoSpace and
// kIo. Only for a cluster of one group, which group_recovery.h checks.
Task<Result<Survivor>> recover_from(Env& env);

// The last step of a forced recovery: resets the start counts, and appends `requests` to the logs.
Task<Result<void>> begin_anew(Env& env, chunk::StoreIdentity identity,
                              std::map<GroupId, raft::PersistRequest> requests);

}  // namespace dogfs::nodes
