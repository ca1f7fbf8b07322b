#pragma once
// Runs an operation on the rows of a single metadata group. That is how most operations run: in one
// log entry, or in one read.

#include <functional>
#include <optional>

#include "core/namespace/partition/conflict.h"
#include "core/namespace/store/groups/undo_log.h"

namespace dogfs::metadata {

class Tables;

// Returns nothing if `work` completed. After a conflict, all writes of `work` are undone.
// The writes are also undone if `may_stay` rejects them.
std::optional<Conflict> write_alone(Tables& tables, const std::function<void()>& work,
                                    const std::function<bool(const UndoLog&)>& may_stay = {});
// Returns nothing if `work` completed. With `stale`, the locks of transactions are ignored.
std::optional<Conflict> read_in_single_group(const Tables& tables,
                                             const std::function<void()>& work, bool stale = false);

}  // namespace dogfs::metadata
