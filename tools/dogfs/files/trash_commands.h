#pragma once
// `dogfs trash`: how long removed files are kept, which there are, and how they come back to where
// they were.

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

void add_trash_commands(CLI::App& app, Output& output);

}  // namespace dogfs::tool
