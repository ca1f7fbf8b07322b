#pragma once
// The tree that is backed up: random changes of it, and its description. A description uses none of
// the queries of a backup, and is equal for a tree and its faithful copy.

#include <map>
#include <string>

#include "core/env/env.h"
#include "nodes/client/client.h"

namespace dogfs::sim {

// One change among a few names below the top directory. Many are refused.
Task<Result<void>> change_source_tree(Env& env, nodes::Client& client, std::string top);

// By path, and by key and version.
using TreeDescription = std::map<std::string, std::string>;
Task<Result<TreeDescription>> describe_tree(nodes::Client& client, std::string top);

}  // namespace dogfs::sim
