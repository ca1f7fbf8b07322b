#pragma once
// The capacity planning commands: `dogfs sim durability`, and `dogfs admin rehearse`, which is a
// command of the program dogfs-sim, too.

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

void add_durability_command(CLI::App& sim, Output& output);
void add_rehearse_command(CLI::App& admin, Output& output);

}  // namespace dogfs::tool
