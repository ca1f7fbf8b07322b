#include "nodes/metadata/leader/rewriting/unconverted_set.h"

#include <utility>

namespace dogfs::nodes {

bool UnconvertedSet::take(std::span<const uint64_t> ids) {
  if (is_full_pass_) return true;
  size_t members = 0;
  for (const uint64_t id : ids) members += ids_.erase(id);
  return members > 0;
}

void UnconvertedSet::add(std::span<const uint64_t> ids) {
  found_work_ = true;
  overflowed_ = overflowed_ || ids_.size() + ids.size() > kIdsMax;
  if (!overflowed_) ids_.insert(ids.begin(), ids.end());
}

UnconvertedSet::Next UnconvertedSet::end_pass() {
  const bool found_work = std::exchange(found_work_, false);
  if (!found_work && (is_full_pass_ || ++cycles_ >= kCyclesMax)) return Next::kEnd;
  is_full_pass_ = std::exchange(overflowed_, false) || !found_work;
  if (is_full_pass_) ids_.clear();
  return found_work ? Next::kWait : Next::kPassNow;
}

}  // namespace dogfs::nodes
