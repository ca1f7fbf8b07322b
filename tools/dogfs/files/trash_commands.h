#pragma once
// `dogfs trash`: how long removed files are kept, which there are, and how to restore them to their
// original paths.

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

void add_trash_commands(CLI::App& app, Output& output);

}  // namespace dogfs::tool
