#pragma once
// rebuild_remotely: the degraded read of a user who may read only a part of a block. Decoding takes
// bytes of other files, so one of the block's servers does it and sends the user's bytes alone.

#include "nodes/transport/block_reader.h"

namespace dogfs::nodes {

struct PartRead {
  ec::ByteRange range;  // the range of the block to rebuild
  Instant deadline;
  uint64_t trace = 0;
  bool renewable = true;  // a refusal ends the read once all servers were asked
};

// Asks one server, and another whenever the last has failed or is late; the first answer counts.
// Errors as BlockReader::read().
Task<Result<BlockBytes>> rebuild_remotely(BlockReader::Parts parts, metadata::LocatedBlock block,
                                          PartRead read);

}  // namespace dogfs::nodes
