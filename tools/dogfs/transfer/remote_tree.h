#pragma once
// What lies below a directory of the cluster, by many listings at once. The tree was never there as
// a whole when others change it meanwhile.

#include <string>

#include "core/base/error.h"
#include "core/env/task.h"
#include "tools/dogfs/transfer/tree.h"

namespace dogfs {
class Env;
}
namespace dogfs::nodes {
class Client;
}

namespace dogfs::tool {

// The trash, and the parts that transfers have left.
enum class Hidden { kSkipped, kListed };

// Each directory as it was when it was listed. Errors of a listing; what is removed meanwhile is
// left out.
Task<Result<Tree>> walk_remote_tree(Env& env, nodes::Client& client, std::string directory,
                                    Hidden hidden = Hidden::kSkipped);

}  // namespace dogfs::tool
