#pragma once
// How commands reach the metadata servers about their master keys
// (nodes/client/admin/master_keys.h). One thread.

#include <string>

#include "tools/dogfs/cli/context.h"
#include "tools/dogfs/session/group_session.h"

namespace dogfs::tool {

// Runs `body` with a GroupAdmin of the cluster that the context's client asks.
Task<Result<void>> with_key_admin(Context context, GroupAdminBody body);

// Creates a key of the ring. kExists; kPrecondition: it is the first key, and the servers have
// different master keys.
Task<Result<void>> create_ring_key(Context context, std::string name);

}  // namespace dogfs::tool
