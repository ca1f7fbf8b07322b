#pragma once
// `dogfs sim scale`: the creates of many metadata servers beside those of three
// (sim/run/runner/scale/scale_run.h).

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

void add_scale_command(CLI::App& app, Output& output);

}  // namespace dogfs::tool
