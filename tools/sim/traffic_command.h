#pragma once
// `dogfs sim traffic`: the messages of each metadata server in a cluster with many chunk servers
// (sim/run/runner/scale/traffic_run.h).

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

void add_traffic_command(CLI::App& app, Output& output);

}  // namespace dogfs::tool
