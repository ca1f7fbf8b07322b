#pragma once
// `dogfs sim costs`: the counts of each everyday operation beside their ceilings
// (sim/run/runner/costs/README.md).

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

void add_costs_command(CLI::App& app, Output& output);

}  // namespace dogfs::tool
