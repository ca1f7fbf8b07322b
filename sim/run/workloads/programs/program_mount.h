#pragma once
// A mount on the machine of a generated program, which lasts for one step. It uses the program's
// client and clock, and stays out of the modelled tree. One thread.

#include <cerrno>
#include <cstdint>
#include <functional>
#include <string>
#include <type_traits>
#include <utility>

#include "sim/run/workloads/mounts/kernel.h"
#include "sim/run/workloads/programs/program.h"

namespace dogfs::sim {

// A system call does not tell its cause. So any other errno than EDQUOT counts as an outage.
template <class Value>
Task<Result<Value>> as_result(posix::SystemCall<Value> call) {
  auto done = co_await std::move(call);
  if (!done)
    co_return fail(done.error() == EDQUOT ? Code::kNoSpace : Code::kUnavailable,
                   "a system call fails with errno {}", done.error());
  if constexpr (std::is_void_v<Value>)
    co_return Result<void>();
  else
    co_return *std::move(done);
}

// Mounts the directory, and insists on the work.
Task<> with_mount(Program& program, std::string directory,
                  std::function<ProgramCall(posix::Kernel&)> work);
// Both return when the cluster has acknowledged the bytes.
ProgramCall write_and_sync(posix::Kernel& kernel, posix::Descriptor file, uint64_t offset,
                           uint64_t size);
Task<Result<posix::Descriptor>> create_and_sync(posix::Kernel& kernel, std::string name,
                                                uint64_t size);

}  // namespace dogfs::sim
