#pragma once
// Finds the length of a file that is being appended to. Its last block is open, and only the
// primary knows how much a quorum has stored. If the primary is unreachable, the block is sealed,
// which records the length in the metadata.

#include <string>
#include <utility>

#include "core/base/error.h"
#include "core/base/time.h"
#include "core/env/task.h"
#include "core/namespace/api/queries.h"
#include "nodes/transport/append_sealer.h"

namespace dogfs::nodes {

class Session;

// Locates a range of a file. An open last block is reported as if sealed at the length that a
// quorum has stored, so all appends acknowledged before the call are included. Errors of the query;
// kUnavailable: the open block's length cannot be found within `limit`.
Task<Result<std::pair<LogIndex, metadata::FileLocation>>> locate_with_tail(
    AppendSealer::Parts parts, Session& session, metadata::LocateQuery query, Duration limit);

// Runs an object query, and includes the open blocks of objects being appended to. A listing leaves
// out an open block whose length cannot be found.
Task<Result<metadata::Answer>> query_with_tails(AppendSealer::Parts parts, Session& session,
                                                metadata::Query query, Duration limit);

// Seals the open block of the file, if it has one, so that the file has a length and can be copied,
// truncated or joined. Appenders go on in the next block. Errors of the query; kUnavailable: not
// within `limit`, naming what the replicas said.
Task<Result<void>> close_tail(AppendSealer::Parts parts, Session& session,
                              metadata::LocateQuery file, Duration limit);

}  // namespace dogfs::nodes
