#pragma once
// `dogfs sim explore`: tries each fault at each point of a scenario, and a second fault at each
// point of the recovery (sim/explore/README.md). Blocks until it is done; trials run in workers.

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

void add_explore_command(CLI::App& app, Output& output);

}  // namespace dogfs::tool
