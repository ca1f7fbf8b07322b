#pragma once
// Code shared by the commands that ask the metadata leader about its groups: a GroupAdmin whose
// connections last as long as the request.

#include <functional>

#include "nodes/client/client.h"
#include "nodes/client/group_admin.h"

namespace dogfs::tool {

using GroupAdminBody = std::function<Task<Result<void>>(nodes::GroupAdmin&)>;

// Runs `body` with a GroupAdmin that uses the Env's credentials.
Task<Result<void>> with_group_admin(Env& env, nodes::ClientOptions options, GroupAdminBody body);

// Validates the number of groups that the user gave for `option`. Fails with kInvalid.
Result<void> check_group_count(std::string_view option, uint64_t groups);

}  // namespace dogfs::tool
