#pragma once
// Recovers file contents from the data directories of chunk servers alone: no server runs, and no
// metadata are left. Names are lost; each shard says which file its block was written for, and
// where in it.

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "core/base/error.h"
#include "core/ec/stripe.h"
#include "nodes/client/procedures/recovery/raw_stored_file.h"

namespace dogfs::procedures {

// The shard and log files that belong to one block, going by their names.
struct BlockFiles {
  // Shard files, newest first.
  std::map<Generation, std::vector<std::string>, std::greater<>> shards;
  std::vector<std::string> logs;  // replicas of records that were appended
  std::function<Result<RawStoredFile>(const std::string& path)> open;
};

struct RescuedBlock {
  BlockId block;
  InodeId file;  // the file that the block was written for; 0 if unknown
  uint64_t file_offset = 0;
  uint64_t length = 0;
  std::vector<ec::ByteRange> missing;  // unrecoverable ranges of the block, in order
  std::string trouble;                 // why the `missing` ranges could not be recovered
};

// Gives the bytes of a block to `write`, with their offset in it, as far as any k of its shards, or
// one log, have them. kCorrupt: none has any.
using WriteBytes = std::function<Result<void>(uint64_t offset, ByteView bytes)>;
// Recovers one block. `begin` is called with the block's description before the first `write`.
Result<RescuedBlock> rescue_block(BlockId block, const BlockFiles& files,
                                  const std::function<Result<void>(const RescuedBlock&)>& begin,
                                  const WriteBytes& write);

}  // namespace dogfs::procedures
