#include "sim/run/workloads/steps/step_mount.h"

#include <cerrno>
#include <utility>

#include "core/base/limits.h"
#include "sim/run/workloads/mounts/kernel.h"

namespace dogfs::sim {
namespace {

constexpr uint64_t kBytesOfOneRead = 128 << 10;

// A system call does not tell why the cluster has failed it, so EIO counts as an outage.
std::unexpected<Error> failure_of_call(std::string_view call, int number) {
  const Code code = number == ENOENT                        ? Code::kNotFound
                    : number == EISDIR || number == ENOTDIR ? Code::kPrecondition
                                                            : Code::kUnavailable;
  return fail(code, "{} fails with errno {}", call, number);
}

Task<Result<std::string>> read_to_end(posix::Kernel& kernel, posix::Descriptor file) {
  for (std::string bytes;;) {
    const auto more = co_await kernel.read(file, bytes.size(), kBytesOfOneRead);
    if (!more) co_return failure_of_call("read", more.error());
    if (more->empty()) co_return bytes;
    bytes += *more;
  }
}

}  // namespace

StepMount::StepMount(Env& env, nodes::Client& client) : env_(env), client_(client), changed_(env) {}

StepMount::~StepMount() = default;

Task<Result<std::string>> StepMount::read(std::string path, Nursery& tasks) {
  if (!std::exchange(is_running_, true)) tasks.spawn(stay_mounted());
  while (is_running_ && !is_mounted_) co_await changed_.wait();
  if (!is_mounted_) co_return fail(*failure_);
  posix::Kernel& kernel = *kernel_;
  const auto found = co_await kernel.look_up(kernel.root(), path.substr(1), 1);
  if (found && (*found)->stat.is_directory) co_return failure_of_call("read", EISDIR);
  if (!found && found.error() != ENOENT) co_return failure_of_call("stat", found.error());
  const auto file = co_await kernel.open(kernel.root(), path.substr(1), {1, {.reads = true}});
  if (!file) co_return failure_of_call("open", file.error());
  auto bytes = co_await read_to_end(kernel, *file);
  std::ignore = co_await kernel.close(*file);
  co_return bytes;
}

Task<> StepMount::stay_mounted() {
  kernel_ = std::make_unique<posix::Kernel>(
      env_, client_, mount::MountOptions{.path = "/", .memory_bytes = 16 * limits::kMiB});
  const auto served = co_await kernel_->serve([this] { return admit_readers(); });
  if (!served) failure_ = served.error();
  is_running_ = false;
  changed_.notify();
}

Task<> StepMount::admit_readers() {
  is_mounted_ = true;
  changed_.notify();
  co_await env_.sleep_until(kNever);
}

}  // namespace dogfs::sim
