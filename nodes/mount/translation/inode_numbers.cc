#include "nodes/mount/translation/inode_numbers.h"

#include "core/base/digest.h"

namespace dogfs::mount {

uint64_t InodeNumbers::of(InodeId id) const {
  const uint64_t incarnation = incarnation_of(id).value;
  if (incarnation < 16 && counter_of(id) <= UINT32_MAX)
    return incarnation << 48 | counter_of(id) << 16 | slot_of(id).value;
  constexpr uint64_t kRanges = uint64_t{1} << 36;
  const uint64_t upper = id.value >> 16;
  uint64_t range = Digest().add(upper).value() % kRanges;
  while (ranges_.try_emplace(range, upper).first->second != upper) range = (range + 1) % kRanges;
  return (kRanges | range) << 16 | (id.value & UINT16_MAX);
}

}  // namespace dogfs::mount
