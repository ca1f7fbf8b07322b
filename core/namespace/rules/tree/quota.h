#pragma once
// Hard quotas of directories. Tables updates each directory's usage whenever a name is added or
// removed, so a quota is checked inside the log entry, against the exact state that it changes.

#include <string_view>
#include <vector>

#include "core/namespace/api/commands.h"
#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// The usage that an operation adds to a directory and its ancestors, and the usage that it frees.
struct Growth {
  Use more;
  Use less;
};

// Fails with kNoSpace, naming the directory whose quota the growth would exceed.
Result<> check_quota(const Tables& tables, InodeId directory, const Growth& growth);
// Usage that moves from the directory `from`. check_quota_of_moves() skips the ancestors that
// source and target share, because they already count it. `less` is the usage that is replaced.
struct Move {
  InodeId from;
  Use what;
};
Result<> check_quota_of_moves(const Tables& tables, const std::vector<Move>& moves, InodeId to,
                              const Use& less);

Response apply(Tables& tables, const EntryContext& entry, const SetQuota& operation);

}  // namespace dogfs::metadata
