#pragma once
// `dogfs sim zone-loss`: a hundred servers lose a zone, and what that costs the others
// (sim/run/runner/scale/zone_loss.h).

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

void add_zone_loss_command(CLI::App& app, Output& output);

}  // namespace dogfs::tool
