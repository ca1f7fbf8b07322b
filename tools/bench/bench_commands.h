#pragma once
// `dogfs bench`: measures real servers on this machine, against a baseline in the same run. Adds
// the commands to the program; their callbacks keep references to `output`, which main() owns.
// Results and the exit code go to `output`.

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

void add_bench_commands(CLI::App& app, Output& output);

}  // namespace dogfs::tool
