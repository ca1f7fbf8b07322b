#pragma once
// The commands about space: du for what directories hold, df for the disks below them, quota for
// what a directory may hold.

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

void add_space_commands(CLI::App& app, Output& output);

}  // namespace dogfs::tool
