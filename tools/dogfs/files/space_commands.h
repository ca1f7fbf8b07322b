#pragma once
// The commands about space: du for the usage of directories, df for the free space on disks, and
// quota for the limits of a directory.

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

void add_space_commands(CLI::App& app, Output& output);

}  // namespace dogfs::tool
