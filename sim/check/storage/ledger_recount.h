#pragma once
// LedgerRecount: the figures of `dogfs df`, counted by a walk from the root and not by the sums
// that the metadata keep; and the bytes that the files' storage policies need. Pure.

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
// Describes the first figure in which `told` differs, or returns "". `told` may have too few dead
// bytes: the metadata do not know where the ranges of files overlap.
std::string find_miscount(const LedgerRecount& recount, const metadata::SpaceCounts& told);

}  // namespace dogfs::sim
