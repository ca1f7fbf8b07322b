#pragma once
// The state machine's part in authorising a command: preconditions, and the owner of a new bucket
// or file. Pure functions of the tables. The leader computes a precondition with the function that
// checks it. The digests are stored in the log, so changing them needs a new cluster version.

#include <optional>
#include <string_view>

#include "core/namespace/api/clearance.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// The most entries of a tree that one precondition covers.
inline constexpr uint64_t kPreconditionTreeEntriesMax = 2000;

// The entry at the path. Also returns nothing if the path is malformed, or leads through a file.
std::optional<DentryRow> entry_at(const Tables& tables, std::string_view path);

// Hashes the kind, owner and labels of the entry at `path`, but not a file's bytes. So the
// precondition still holds if a file is replaced by a file with the same rights.
Premise precondition_at(const Tables& tables, std::string_view path, bool tree = false);
bool preconditions_hold(const Tables& tables, const Clearance& clearance);
// The answer when a precondition fails. No session remembers it, so the leader can authorise the
// request again.
Error outdated_preconditions();

void give_owner(Tables& tables, const Clearance& clearance);

}  // namespace dogfs::metadata
