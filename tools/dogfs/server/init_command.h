#pragma once
// `dogfs admin init`: bootstraps a cluster, once, on one of the metadata servers that wait for it,
// and returns when it works. The others join by themselves. A server that belongs to a cluster, or
// that joins one already, refuses.

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

void add_init_command(CLI::App& admin, Output& output);

}  // namespace dogfs::tool
