#pragma once
// The simulator and the benchmarks are programs of their own beside `dogfs`, so that who only
// stores files need not build them. `dogfs sim ...` becomes `dogfs-sim ...`, as git does with its
// commands; `dogfs cluster run` and `dogfs admin rehearse` are that program's, too.

#include <string>
#include <vector>

#include "core/base/error.h"

namespace dogfs::tool {

struct Companion {
  const char* group;    // the command that it stands below; "": none
  const char* command;  // "sim"
  const char* program;
  const char* what;
};

inline constexpr Companion kCompanions[] = {
    {"", "sim", "dogfs-sim", "Run the product in the simulated world"},
    {"", "bench", "dogfs-bench", "Measure this build on this machine"},
    {"cluster", "run", "dogfs-sim", "Do to real servers what a scenario says, and judge it"},
    {"admin", "rehearse", "dogfs-sim", "Play a step on a simulated copy of the cluster"},
};

// When the first words are a companion's command this process becomes that program. Returns when
// they are not, or with the reason why it cannot.
Result<void> become_companion(const std::vector<std::string>& words);

// The path of the program that has the commands of servers: this one, or the one beside it when
// this is a companion.
Result<std::string> server_program();

}  // namespace dogfs::tool
