#pragma once
// The commands that change the attributes of a file or directory, or the length of a file: chmod,
// chown, label, truncate, concat.

#include "tools/dogfs/cli/output.h"

namespace CLI {
class App;
}

namespace dogfs::tool {

void add_inode_commands(CLI::App& app, Output& output);

}  // namespace dogfs::tool
