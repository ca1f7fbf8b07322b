#pragma once
// The common operations whose costs ceilings.txt limits, and the buckets that they work on. The
// calls are those that the command line and a gateway make. Each operation checks its answer, so
// that a wrong answer cannot pass as a cheap answer.

#include <cstdint>
#include <span>
#include <string_view>

#include "core/base/error.h"
#include "core/env/task.h"
#include "nodes/client/client.h"

namespace dogfs::sim {
namespace posix {
class Kernel;
}
struct WorkCounts;

struct CostContext {
  Env& env;
  nodes::Client& client;
  uint32_t scale;  // the multiple of the base data set
  // Only the operations of mount_work.h need these two members.
  posix::Kernel* kernel = nullptr;
  const WorkCounts* counts = nullptr;
};

struct EverydayOperation {
  // Runs the operation once. Each call gets a different `number`.
  using Run = Task<Result<void>> (*)(CostContext, uint32_t number);

  std::string_view name;
  Run run;
  uint32_t times = 8;  // the number of measured runs
  uint32_t at_once = 1;
  Run prepare = nullptr;  // called for each number beforehand, and not measured
  // If not 0, the operation runs once, without a warm-up, and is measured until this many files
  // (times CostContext::scale) have been deleted.
  uint32_t removes_files = 0;
};

// Returns the operations in their required order: some use the files of earlier operations.
std::span<const EverydayOperation> everyday_operations();

Task<Result<void>> fill_before_split(CostContext bench);
Task<Result<void>> fill_after_split(CostContext bench);

struct Repetition {
  uint32_t first = 0;
  uint32_t times = 0;
  uint32_t at_once = 1;
};
// Calls `run` for each number of the repetition. Stops at the first error.
Task<Result<void>> repeat(CostContext bench, EverydayOperation::Run run, Repetition numbers);

}  // namespace dogfs::sim
