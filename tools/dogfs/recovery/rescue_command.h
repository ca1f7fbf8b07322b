#pragma once
// `dogfs admin rescue DIRECTORY... --into DIRECTORY`: what of files can be had when all metadata
// are lost, and no export of them is left.

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

// Below the command `admin`.
void add_rescue_command(CLI::App& admin, Output& output);

}  // namespace dogfs::tool
