#pragma once
// The command-line handling shared by `dogfs`, `dogfs-sim` and `dogfs-bench`: the same names of
// variables, errors and exit codes.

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
  // Replaces this process with another program if the words name that program's command. Returns
  // normally if they do not, and an error if the program cannot be started.
  Result<void> (*hand_over)(const std::vector<std::string>& words) = nullptr;
};

// Reads the command line and performs its command. The result is the exit code.
int run_program(const Program& program, int argc, char** argv);

}  // namespace dogfs::tool
