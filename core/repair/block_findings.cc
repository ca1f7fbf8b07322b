#include "core/repair/block_findings.h"

#include <iterator>

namespace dogfs::repair {
namespace {

template <class Key>
void erase_from_each(BlocksByKey<Key>& sets, BlockId block) {
  for (auto at = sets.begin(); at != sets.end();)
    at = at->second.erase(block) && at->second.empty() ? sets.erase(at) : std::next(at);
}

}  // namespace

void BlockFindings::forget(BlockId block) {
  if (!all.erase(block)) return;
  for (metadata::BlockSet* set : {&blocks, &damaged, &lost, &unreadable, &moving, &exposed,
                                  &failing, &without_place, &without_room})
    set->erase(block);
  erase_from_each(by_margin, block);
  erase_from_each(on_dead_server, block);
  unqueue(block);
}

void BlockFindings::unqueue(BlockId block) {
  erase_from_each(queue, block);
  moves.erase(block);
}

}  // namespace dogfs::repair
