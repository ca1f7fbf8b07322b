#pragma once
// Moves a shard between two data directories of one server. The metadata records only a shard's
// server, not its disk, so no other server needs to know.

#include "core/chunk/store.h"

namespace dogfs::chunk {

// The copy is verified and durable before the original is removed: after an error or a crash the
// shard is in `from`, in `to`, or in both. `pause` is called with the size of each read. Returns
// the errors of Store::read, Store::begin and ShardWriter.
Task<Result<void>> move_shard(Store& from, Store& to, ShardName name, Store::Pause pause);

}  // namespace dogfs::chunk
