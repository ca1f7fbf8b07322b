#pragma once
// LedgerRecount: recomputes the space figures of `dogfs df` by walking the whole tree, to check the
// metadata's running totals. Also computes the bytes that the storage policies need. Pure.

#include <cstdint>
#include <string>

#include "core/namespace/api/space_counts.h"

namespace dogfs::metadata {
class Tables;
}

namespace dogfs::sim {

struct LedgerRecount {
  uint64_t version_bytes = 0;
  uint64_t trash_bytes = 0;
  uint64_t part_bytes = 0;
  uint64_t data_bytes = 0;
  uint64_t shard_bytes = 0;
  uint64_t snapshot_bytes = 0;
  uint64_t dead_bytes = 0;
  // The space that the block ranges in use need under their files' policies, each byte once.
  uint64_t needed_bytes = 0;
};

LedgerRecount recount_ledger(const metadata::Tables& tables);
// Describes the first reported figure in `told` that differs from the recount, or returns "". Too
// few dead (unreferenced) bytes are accepted: the metadata do not track overlapping file ranges.
std::string find_miscount(const LedgerRecount& recount, const metadata::SpaceCounts& told);

}  // namespace dogfs::sim
