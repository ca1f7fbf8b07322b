#pragma once
// Makes random changes to a tree that is backed up, and describes trees as text for comparison. A
// description shares no queries with the backup code, and is equal for a tree and a correct copy.

#include <map>
#include <string>

#include "core/env/env.h"
#include "nodes/client/client.h"

namespace dogfs::sim {

// Makes one random change below the top directory. The cluster refuses many of these changes.
Task<Result<void>> change_source_tree(Env& env, nodes::Client& client, std::string top);

// Maps each path, and each S3 key with all its versions, to a text that describes its state.
using TreeDescription = std::map<std::string, std::string>;
Task<Result<TreeDescription>> describe_tree(nodes::Client& client, std::string top);

}  // namespace dogfs::sim
