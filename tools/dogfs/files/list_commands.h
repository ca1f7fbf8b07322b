#pragma once
// The commands that show which files there are: ls, tree, find. They go through directories page by
// page, so that a large one needs no memory unless it is to be sorted.

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

void add_list_commands(CLI::App& app, Output& output);

}  // namespace dogfs::tool
