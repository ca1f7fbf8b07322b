#pragma once
// `dogfs status`: whether a cluster is healthy, and if not, what is wrong and what to do about it
// (health.h). For any cluster, on this machine or not.

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

void add_status_command(CLI::App& app, Output& output);

}  // namespace dogfs::tool
