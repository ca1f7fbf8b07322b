#pragma once
// `dogfs cluster run FILE`: runs a simulator scenario against real servers. A command of the
// program dogfs-sim; it blocks until the run is checked.

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

void add_staging_commands(CLI::App& cluster, Output& output);

}  // namespace dogfs::tool
