#pragma once
// The commands that print file contents: cat, head, tail. File bytes take standard output; with
// --json the JSON goes to standard error.

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

void add_read_commands(CLI::App& app, Output& output);

}  // namespace dogfs::tool
