#pragma once
// The commands that examine one simulated run: `dogfs sim show`, `shrink`, `explain` and `view`.
// Each blocks until it is done, and makes its runs in worker processes.

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

void add_show_command(CLI::App& app, Output& output);
void add_shrink_command(CLI::App& app, Output& output);
void add_explain_command(CLI::App& app, Output& output);
void add_view_command(CLI::App& app, Output& output);

}  // namespace dogfs::tool
