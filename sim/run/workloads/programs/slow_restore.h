#pragma once
// The step of a generated program that restores a snapshot which is not its own, such as a
// schedule's. The restore stalls at a drawn moment while other steps run. Once it has been seen
// reading, it must bring back every name and byte. Only for a program that is alone.

#include <functional>

#include "sim/run/workloads/programs/program.h"

namespace dogfs::sim {

// Restores to a new path outside the program's tree, and removes the copy.
Task<> restore_slowly(Program& program, metadata::TreeSnapshot snapshot,
                      std::function<Task<>()> meanwhile);

}  // namespace dogfs::sim
