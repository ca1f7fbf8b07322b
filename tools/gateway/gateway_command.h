#pragma once
// `dogfs gateway`: a gateway in this process, until it is asked to stop. The command blocks until
// then, and sets the exit code.

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

void add_gateway_command(CLI::App& app, Output& output);

}  // namespace dogfs::tool
