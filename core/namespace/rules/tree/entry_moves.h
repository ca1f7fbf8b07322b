#pragma once
// Which quotas a renamed entry leaves. The bytes of a removed open file come from the quotas that
// still pay for them, so such a file can return from the trash into a full directory.

#include <vector>

#include "core/namespace/rules/tree/quota.h"

namespace dogfs::metadata {

// The moves for check_quota_of_moves() when `entry`, which uses `use`, leaves `parent`.
std::vector<Move> moves_of_entry(const Tables& tables, InodeId parent, const DentryRow& entry,
                                 Use use);

}  // namespace dogfs::metadata
