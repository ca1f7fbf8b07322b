#pragma once
// What commands share that ask the metadata leader about its groups: a GroupAdmin whose connections
// last as long as the question.

#include <functional>

#include "nodes/client/client.h"
#include "nodes/client/group_admin.h"

namespace dogfs::tool {

using GroupAdminBody = std::function<Task<Result<void>>(nodes::GroupAdmin&)>;

// With the trust of the Env.
Task<Result<void>> with_group_admin(Env& env, nodes::ClientOptions options, GroupAdminBody body);

// For a number of groups that a person gave after `option`. kInvalid.
Result<void> check_group_count(std::string_view option, uint64_t groups);

}  // namespace dogfs::tool
