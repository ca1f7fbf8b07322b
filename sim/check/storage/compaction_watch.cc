#include "sim/check/storage/compaction_watch.h"

#include <utility>

namespace dogfs::sim {

void CompactionWatch::look(const SpaceRecount& recount, Instant now) {
  const auto before = std::exchange(sparse_, {});
  for (const auto& [block, pack] : recount.packs) {
    if (!pack.is_sparse()) continue;
    const auto known = before.find(block);
    sparse_[block] = {known == before.end() ? now : known->second.since, pack};
  }
}

void CompactionWatch::judge(Instant since, Violations& violations) const {
  for (const auto& [block, sparse] : sparse_) {
    if (sparse.since > since) continue;
    violations.add({.oracle = Oracle::kSpace, .when = sparse.since},
                   "files have {} of {} bytes of block {} of a pack, and nobody compacts it",
                   sparse.pack.live, sparse.pack.length, block);
  }
}

}  // namespace dogfs::sim
