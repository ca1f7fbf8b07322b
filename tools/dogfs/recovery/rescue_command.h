#pragma once
// `dogfs admin rescue DIRECTORY... --into DIRECTORY`: recovers as much file data as possible when
// all metadata are lost, and no export of them is left.

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

// Adds the command as a subcommand of `admin`.
void add_rescue_command(CLI::App& admin, Output& output);

}  // namespace dogfs::tool
