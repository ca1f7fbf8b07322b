#pragma once
// Whether the disks have enough free space for packing. A pack is replicated first and converted
// later, so for some minutes its files take about three times the space that their storage policy
// needs. Writers whose pack is refused give each file a block of its own.

#include "core/base/error.h"

namespace dogfs::metadata {

class Tables;

// kNoSpace while the replicas of this group's packs take over an eighth of its share of the free
// bytes. Since cluster version 17.
Result<> check_space_for_pack(const Tables& tables);

}  // namespace dogfs::metadata
