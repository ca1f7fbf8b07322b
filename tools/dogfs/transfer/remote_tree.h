#pragma once
// Walks a directory tree of the cluster with many concurrent listings. The result is not a
// consistent snapshot if other clients change the tree meanwhile.

#include <optional>
#include <string>

#include "core/base/error.h"
#include "core/env/task.h"
#include "tools/dogfs/transfer/selection.h"
#include "tools/dogfs/transfer/tree.h"

namespace dogfs {
class Env;
}
namespace dogfs::nodes {
class Client;
}

namespace dogfs::tool {

// Whether a walk lists the hidden partial files that interrupted transfers have left.
enum class HiddenParts { kSkipped, kListed };

// Lists the tree. Fails if a listing fails; entries removed meanwhile are left out. A directory
// that the selection does not enter is in the tree, without its contents. Without a selection every
// directory is entered, the cluster's internal directories included.
Task<Result<Tree>> walk_remote_tree(Env& env, nodes::Client& client, std::string directory,
                                    HiddenParts hidden, std::optional<Selection> selection = {});

}  // namespace dogfs::tool
