#pragma once
// The client's side of a copy that takes several log entries (metadata::CopySteps). It may be
// cancelled anywhere: the lease of the copy is then abandoned.

#include <cstdint>

#include "core/env/task.h"
#include "core/namespace/api/commands.h"
#include "nodes/client/lease/lease.h"
#include "nodes/transport/session.h"

namespace dogfs::nodes {

// As Session::execute. A Copy or a CopyObject with too many blocks for one entry is sent in steps,
// if the cluster's version has them. `step_blocks` as ClientOptions::copy_step_blocks.
Task<Result<Session::At<metadata::Reply>>> execute_in_steps(LeaseParts leases, Session& session,
                                                            metadata::Operation operation,
                                                            uint32_t step_blocks);

}  // namespace dogfs::nodes
