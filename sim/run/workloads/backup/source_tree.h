#pragma once
// The tree that is backed up: random changes of it, and its description. A description uses none of
// the queries of a backup, and is equal for a tree and its faithful copy.

#include <map>
#include <string>

#include "core/env/env.h"
#include "nodes/client/client.h"

namespace dogfs::sim {

// Makes one random change below the top directory. The cluster refuses many of these changes.
Task<Result<void>> change_source_tree(Env& env, nodes::Client& client, std::string top);

// A text for each path, and a text for each S3 key with all its versions.
using TreeDescription = std::map<std::string, std::string>;
Task<Result<TreeDescription>> describe_tree(nodes::Client& client, std::string top);

}  // namespace dogfs::sim
