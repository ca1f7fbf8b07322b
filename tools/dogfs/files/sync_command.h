#pragma once
// `dogfs sync`: makes a directory of the cluster like a local one, or the other way round, by
// copying only what differs.

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

void add_sync_command(CLI::App& app, Output& output);

}  // namespace dogfs::tool
