#pragma once
// For `dogfs admin security`: registers all users' S3 access keys for native clients, under the
// certificate authority that the command trusts. It may be repeated, and interrupted anywhere.

#include <string>
#include <vector>

#include "core/base/error.h"
#include "core/env/task.h"
#include "tools/dogfs/cli/context.h"
#include "tools/dogfs/local_cluster/root_key.h"

namespace dogfs::tool {

// Returns notes for a person: what was done, and which keys serve S3 only.
Task<Result<std::vector<std::string>>> publish_users_keys(Context context, RootKey::KeyPair root);

}  // namespace dogfs::tool
