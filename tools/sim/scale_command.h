#pragma once
// `dogfs sim scale`: compares the create rate of many metadata servers with that of three
// (sim/run/runner/scale/scale_run.h).

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

void add_scale_command(CLI::App& app, Output& output);

}  // namespace dogfs::tool
