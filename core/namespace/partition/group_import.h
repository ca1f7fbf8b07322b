#pragma once
// A metadata group's part in an import into a partitioned cluster. The importing program has
// checked the whole namespace and divided it (recovery/import_plan.h). It begins the import in
// every group, the root group first, then sends each group its rows, and finishes the root group
// last. That entry decides: the other groups follow it by themselves, and serve nothing before.

#include <optional>

#include "core/namespace/api/commands.h"
#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// Returns nothing unless the operation has an ImportTarget. BeginImport drops the rows of an
// earlier try. FinishImport answers StepTaken while a metadata group waits for the root group, and
// Done once it serves. kPrecondition: the groups have changed, or another import has begun.
std::optional<Response> import_into_group(Tables& tables, const EntryContext& entry,
                                          const Operation& operation);

// The next entry for an importing group's leader to propose; nothing while the root group imports.
std::optional<FollowImport> next_import_step(const Tables& group, const Tables& root);
Response apply(Tables& tables, const EntryContext& entry, const FollowImport& operation);

}  // namespace dogfs::metadata
