#pragma once
// Removes or moves a tree file by file, since in a versioned bucket a single log entry cannot do
// that (core/namespace/rules/objects/native.h). Each step is atomic, so it is safe to stop
// anywhere: every file is where it was or where it was to go. After the first change, an error says
// that a part is done.

#include <string>

#include "nodes/client/client.h"

namespace dogfs::nodes {

Task<Result<Changed>> remove_file_by_file(Env& env, Client& client, std::string path);
// `refusal` is the error of the one-entry rename. It is returned if the source is no directory.
Task<Result<Changed>> move_file_by_file(Env& env, Client& client, metadata::Rename operation,
                                        Error refusal);

}  // namespace dogfs::nodes
