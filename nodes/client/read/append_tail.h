#pragma once
// How far a file goes that is being appended to: its last block is open, and its primary alone
// knows what a quorum has of it. If that cannot be asked, the block is sealed: then the metadata
// know.

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "core/base/error.h"
#include "core/base/time.h"
#include "core/env/task.h"
#include "core/namespace/api/queries.h"
#include "nodes/transport/append_sealer.h"

namespace dogfs::nodes {

class Session;

// Where a range of a file is, with an open block at its end as if it were sealed with the bytes
// that a quorum had when it was asked: the length of the location and of the block say so. So all
// that was acknowledged before the call is there. Errors of the query; kUnavailable: an open block
// whose length cannot be found out within `limit`. A range that ends before the open block does not
// need that block, and the length of its location leaves it out.
Task<Result<std::pair<LogIndex, metadata::FileLocation>>> locate_with_tail(
    AppendSealer::Parts parts, Session& session, metadata::LocateQuery query, Duration limit);

// How long a reader insists on the open block, before it makes do with the bytes in front of it.
enum class TailWait : uint8_t {
  kWholeLimit,
  kWhileServersLive,  // ends early once the leader counts most of the replicas as dead
  kOnlyIfFirst,       // the block is left out, unasked, unless the range begins in it
};
struct ReachableBytes {
  LogIndex position;
  metadata::FileLocation location;
  // Why the open block is missing from the location. The file may go on behind location.length.
  std::optional<Error> unknown_end = {};
};
// As locate_with_tail(), but an open block that is out of reach is no error.
Task<Result<ReachableBytes>> locate_reachable(AppendSealer::Parts parts, Session& session,
                                              metadata::LocateQuery query, Duration limit,
                                              TailWait wait);

// Whether the wanted bytes are sealed, while the file's open block is out of reach.
Task<bool> is_before_unknown_end(AppendSealer::Parts parts, Session& session,
                                 metadata::FileHandle file, uint64_t sealed_bytes,
                                 metadata::WantedBytes wanted);

// A lookup for such bytes gives an object without an ETag, and with the length of its sealed bytes.
inline bool has_unknown_end(const metadata::ObjectVersion& object) {
  return object.appending && object.etag.empty();
}

// The answer to a query of objects, with the open blocks of those that are appended to. A listing
// leaves out an open block whose length cannot be found.
Task<Result<metadata::Answer>> query_with_tails(AppendSealer::Parts parts, Session& session,
                                                metadata::Query query, Duration limit);

// Ends the open block of the file, if it has one, so that the file has a length and can be copied,
// cut or joined. Appenders go on in the next block. Errors of the query; kUnavailable: not within
// `limit`, naming what the replicas said.
Task<Result<void>> close_tail(AppendSealer::Parts parts, Session& session,
                              metadata::LocateQuery file, Duration limit);

}  // namespace dogfs::nodes
