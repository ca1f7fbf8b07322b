#pragma once
// What the programs `dogfs`, `dogfs-sim` and `dogfs-bench` do with a command line: the same names
// of variables, errors and exit codes.

#include <string>
#include <vector>

#include "core/base/error.h"

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

struct Program {
  const char* name;  // as people call it: "dogfs", "dogfs sim"
  const char* what;
  void (*add_commands)(CLI::App&, Output&);
  // Starts another program in place of this one when the words begin with a command that is one.
  // Returns when they do not, or with the reason why it cannot.
  Result<void> (*hand_over)(const std::vector<std::string>& words) = nullptr;
};

// Reads the command line and performs its command. The result is the exit code.
int run_program(const Program& program, int argc, char** argv);

}  // namespace dogfs::tool
