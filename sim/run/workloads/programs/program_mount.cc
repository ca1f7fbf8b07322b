#include "sim/run/workloads/programs/program_mount.h"

namespace dogfs::sim {
namespace {

Task<> keep_mounted_outcome(ProgramCall work, Result<void>& done) {
  done = co_await std::move(work);
}

ProgramCall mount_once(Program& program, mount::MountOptions options,
                       std::function<ProgramCall(posix::Kernel&)> work) {
  posix::Kernel kernel(program.env, program.client, options);
  Result<void> done;
  CO_TRY_VOID(co_await kernel.serve([&] { return keep_mounted_outcome(work(kernel), done); }));
  co_return done;
}

}  // namespace

Task<> with_mount(Program& program, std::string directory,
                  std::function<ProgramCall(posix::Kernel&)> work) {
  const mount::MountOptions options{
      .path = directory, .trash = program.random.chance(1, 2), .memory_bytes = 16 * limits::kMiB};
  co_await program.await_calm();
  program.env.log().info("{} is mounted", directory);
  co_await program.insist([&] { return mount_once(program, options, work); });
}

ProgramCall write_and_sync(posix::Kernel& kernel, posix::Descriptor file, uint64_t offset,
                           uint64_t size) {
  CO_TRY_VOID(co_await as_result(kernel.write(file, offset, Buffer::take(std::string(size, 'x')))));
  co_return co_await as_result(kernel.sync(file));
}

Task<Result<posix::Descriptor>> create_and_sync(posix::Kernel& kernel, std::string name,
                                                uint64_t size) {
  const posix::OpenRequest request{.process = 1, .mode = {.writes = true}, .creates = true};
  CO_TRY(file, co_await as_result(kernel.open(kernel.root(), std::move(name), request)));
  CO_TRY_VOID(co_await write_and_sync(kernel, file, 0, size));
  co_return file;
}

}  // namespace dogfs::sim
