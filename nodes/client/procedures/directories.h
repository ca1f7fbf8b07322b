#pragma once
// Walks and creates directories. A walk is no snapshot: it sees each directory as it was when it
// was listed.

#include <functional>
#include <string>

#include "nodes/client/client.h"

namespace dogfs::procedures {

// `path` is relative to the top of the walk. For a directory, returns whether to enter it.
using VisitEntry = std::function<bool(const std::string& path, const metadata::Attributes&)>;
// Lists many directories at once, so entries come in no order. Skips directories that are removed
// meanwhile. Errors of Client::list.
Task<Result<void>> walk_tree(Env& env, nodes::Client& client, std::string top, VisitEntry visit);

// Makes the directory and those above it. If it is new, it gets the owner, group and mode of
// `like`.
Task<Result<void>> make_directory_like(nodes::Client& client, std::string path,
                                       metadata::InodeAttributes like);

}  // namespace dogfs::procedures
