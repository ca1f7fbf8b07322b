#pragma once
// `dogfs sim costs`: prints the counted costs of each common operation, and their allowed maximums
// (sim/run/runner/costs/README.md).

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

void add_costs_command(CLI::App& app, Output& output);

}  // namespace dogfs::tool
