#pragma once
// The notes of `dogfs status` about stored access policies that cannot be enforced as written.
// It reads the policies of all users and buckets, and changes nothing.

#include <string>
#include <vector>

#include "core/env/task.h"
#include "tools/dogfs/cli/context.h"

namespace dogfs::tool {

// Returns notes on unenforceable policies. The scan has a time limit, and a note says if it was
// hit.
Task<std::vector<std::string>> policy_notes(Context context);

}  // namespace dogfs::tool
