#pragma once
// The commands that print what files hold: cat, head, tail. File bytes take standard output; with
// --json what is said of them goes to standard error.

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

void add_read_commands(CLI::App& app, Output& output);

}  // namespace dogfs::tool
