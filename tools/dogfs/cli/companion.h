#pragma once
// The simulator and the benchmarks are programs of their own beside `dogfs`, so that users who only
// store files need not build them. `dogfs sim ...` becomes `dogfs-sim ...`, as git does with its
// commands; `dogfs cluster run` and `dogfs admin rehearse` run in dogfs-sim, too.

#include <string>
#include <vector>

#include "core/base/error.h"

namespace dogfs::tool {

struct Companion {
  const char* group;    // the parent command; "": none
  const char* command;  // the subcommand that the program implements, such as "sim"
  const char* program;
  const char* what;
};

inline constexpr Companion kCompanions[] = {
    {"", "sim", "dogfs-sim", "Run the product in the simulated world"},
    {"", "bench", "dogfs-bench", "Measure this build on this machine"},
    {"cluster", "run", "dogfs-sim", "Do to real servers what a scenario says, and judge it"},
    {"admin", "rehearse", "dogfs-sim", "Play a step on a simulated copy of the cluster"},
};

// Replaces this process with a companion program if the first words name its command. Returns
// normally if they do not, and an error if the program cannot be started.
Result<void> exec_companion(const std::vector<std::string>& words);

// The path of the program that runs servers: this program, or, in a companion program, the `dogfs`
// in the same directory.
Result<std::string> server_program();

}  // namespace dogfs::tool
