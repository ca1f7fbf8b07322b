#pragma once
// Changes of users that a group has not got yet. Each group has a copy of /.users, and a change may
// be confirmed while a group still waits for the outcome of its transaction. Until then that group
// must neither serve nor deny the users whose rows are locked.

#include "core/base/error.h"
#include "core/namespace/store/tables.h"
#include "nodes/metadata/state/user_directory.h"

namespace dogfs::nodes::rights {

// Whether a transaction is changing this user's rights. `user` is null for an unknown key, which
// any change might make valid.
bool has_pending_rights(const metadata::Tables& tables, const KnownUser* user);

// The kUnavailable error for a user whose rights are being changed.
Error rights_are_pending();

}  // namespace dogfs::nodes::rights
