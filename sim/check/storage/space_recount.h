#pragma once
// SpaceRecount: the stored bytes and the live bytes, recounted from the rows independently of the
// metadata's own counters (core/namespace/store/tables.h): a block is in use because a file has an
// extent of it, and bytes of packs are those of extents. Pure.

#include <cstdint>
#include <map>

#include "core/namespace/state_machine.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

struct SpaceRecount {
  uint64_t file_bytes = 0;     // the length of all named files, excluding packs
  uint64_t placed_bytes = 0;   // bytes in shards and logs of blocks that files refer to
  uint64_t garbage_bytes = 0;  // bytes in unreferenced blocks and in old generations
  uint64_t block_bytes = 0;    // the length of sealed blocks that files refer to, each once
  uint64_t pack_bytes = 0;     // the same total for the blocks of packs
  uint64_t packed_bytes = 0;   // bytes of files that are stored in packs
  // A block that compaction may rewrite.
  struct Pack {
    uint64_t length = 0;
    uint64_t live = 0;  // bytes that files still refer to
    bool is_sparse() const;
  };
  std::map<BlockId, Pack> packs;
};

SpaceRecount recount_space(const metadata::Tables& tables);

// Checks the counters from which `dogfs cluster status` computes space amplification. Reports
// kSpace for each that differs from the recount. `file_bytes` is the root's reported usage.
void check_recount(const SpaceRecount& recount, const metadata::Counters& told, uint64_t file_bytes,
                   Violations& violations);

}  // namespace dogfs::sim
