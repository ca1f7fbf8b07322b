#pragma once
// `dogfs sim serve`: a real S3 and REST endpoint, with a simulated cluster and its faults behind
// it.

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

void add_serve_command(CLI::App& app, Output& output);

}  // namespace dogfs::tool
