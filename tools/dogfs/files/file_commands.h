#pragma once
// The commands that work on files of a cluster: put and get (transfer_commands.cc), stat, mkdir,
// mv, cp and rm (file_commands.cc), and those that the other headers named *_commands.h bring.

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

void add_file_commands(CLI::App& app, Output& output);
void add_transfer_commands(CLI::App& app, Output& output);

}  // namespace dogfs::tool
