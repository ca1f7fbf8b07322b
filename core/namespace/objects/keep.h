#pragma once
// Keep: a file that is replaced or removed goes on in a directory that the operation names, in the
// same entry. Below kObjectRowsVersion gateways keep noncurrent versions so. Names there sort by
// the log index, the latest first. A removal leaves a delete marker before them.

#include <optional>
#include <string_view>

#include "core/namespace/entry_context.h"
#include "core/namespace/resolve.h"
#include "core/namespace/tables.h"

namespace dogfs::metadata {

// Whether this will be kept; of nothing, or a directory, it is not.
bool is_kept(const Tables& tables, const std::optional<Keep>& keep,
             const std::optional<DentryRow>& replaced);

// The directory for it, made if it is missing; 0 when it is not kept. Behind all other checks: what
// it refuses has written nothing, and what it does has to be used. kDenied: a locked file would be
// lost.
Result<InodeId> place_of_former(Tables& tables, const EntryContext& entry,
                                const std::optional<Keep>& keep,
                                const std::optional<DentryRow>& replaced, std::string_view path);
// Gives the file, which has no name by now, one there.
void keep_former(Tables& tables, const EntryContext& entry, InodeId place, const DentryRow& file);

// kExists: it is a former version, and the newest one is a marker. A move to a free name would
// bring back what that marker removed.
Result<> check_not_hidden(const Tables& tables, const Resolved& former, std::string_view path);

// A removal that keeps. It leaves a marker also when there is no file.
Response remove_and_keep(Tables& tables, const EntryContext& entry, const Remove& operation,
                         const Resolved& target);

}  // namespace dogfs::metadata
