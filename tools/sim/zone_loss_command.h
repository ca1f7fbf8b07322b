#pragma once
// `dogfs sim zone-loss`: simulates the loss of a zone among 100 servers, and measures the load on
// the survivors (sim/run/runner/scale/zone_loss.h).

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

void add_zone_loss_command(CLI::App& app, Output& output);

}  // namespace dogfs::tool
