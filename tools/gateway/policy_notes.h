#pragma once
// The notes of `dogfs status` about stored access policies that cannot be enforced as written.
// It reads the policies of all users and buckets, and changes nothing.

#include <string>
#include <vector>

#include "core/env/task.h"
#include "tools/dogfs/cli/context.h"

namespace dogfs::tool {

// Takes a second at most. A note says so if not all policies could be checked.
Task<std::vector<std::string>> policy_notes(Context context);

}  // namespace dogfs::tool
