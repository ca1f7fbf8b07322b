#pragma once
// `dogfs admin stand-ins`: shows or sets whether puts store replicas while too few chunk servers
// answer for their storage policy.

#include "tools/dogfs/cli/output.h"

namespace CLI {
class App;
}

namespace dogfs::tool {

void add_stand_ins_command(CLI::App& admin, Output& output);

}  // namespace dogfs::tool
