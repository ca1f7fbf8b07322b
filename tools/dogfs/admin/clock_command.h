#pragma once
// `dogfs admin clock`: shows the time by which the cluster dates and expires files, and accepts a
// step of the clock that no second machine can confirm.

#include "tools/dogfs/cli/output.h"

namespace CLI {
class App;
}

namespace dogfs::tool {

void add_clock_command(CLI::App& admin, Output& output);

}  // namespace dogfs::tool
