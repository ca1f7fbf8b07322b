// Performs steps as system calls on a mount. Each change of an open file ends with fsync.

#include <algorithm>
#include <cerrno>
#include <map>
#include <memory>
#include <string>
#include <tuple>

#include <fmt/format.h>

#include "sim/run/workloads/mixed/interface.h"
#include "sim/run/workloads/mounts/kernel.h"

namespace dogfs::sim::mixed {
namespace {

constexpr uint32_t kMixedProcess = 1;
constexpr uint64_t kWholeFileBytes = 1 << 30;

StepOutcome ending_of_errno(int error) {
  switch (error) {
    case ENOENT: return StepOutcome::kMissing;
    case EDQUOT: return StepOutcome::kOverQuota;
    case EIO:
    case ENOSPC:
    case ESTALE: return StepOutcome::kUnknown;
    default: return StepOutcome::kRefused;
  }
}

std::string last_name_in(const std::string& path) { return path.substr(path.rfind('/') + 1); }

class MountInterface final : public Interface {
 public:
  explicit MountInterface(posix::Kernel& kernel) : kernel_(kernel) {}

  Task<> perform(Workspace& workspace, JournalStep& step) override {
    // The error of an fsync may belong to an earlier write whose bytes the mount had kept.
    const bool has_backlog =
        std::ranges::any_of(workspace.journal.steps, [&](const JournalStep& other) {
          return other.number < step.number && other.client == step.client && other.is_open();
        });
    const auto done = co_await (step.handle ? on_file(workspace, step) : on_name(workspace, step));
    step.ending = done ? StepOutcome::kDone : ending_of_errno(done.error());
    if (done) co_return;
    if (step.handle && has_backlog) step.ending = StepOutcome::kUnknown;
    step.error = fmt::format("errno {}", done.error());
  }

  Task<> close(const JournalStep* opening) override {
    if (const auto file = open_.extract(opening->began))
      std::ignore = co_await kernel_.close(file.mapped());
  }

 private:
  const posix::Descriptor& opened_by(const Workspace& workspace, size_t step) const {
    return open_.at(workspace.journal.steps[step].began);
  }

  posix::SystemCall<posix::Node> directory_above(std::string path) {
    CO_TRY(top, co_await kernel_.look_up(kernel_.root(), bucket_of(path).substr(1)));
    co_return co_await kernel_.look_up(top, last_name_in(directory_of(path)));
  }

  posix::SystemCall<> on_name(Workspace& workspace, JournalStep& step) {
    CO_TRY(directory, co_await directory_above(step.path));
    const std::string name = last_name_in(step.path);
    if (step.action == Action::kRemove) co_return co_await kernel_.remove(directory, name, false);
    if (step.action == Action::kLink)
      co_return co_await kernel_.link(opened_by(workspace, *step.origin).node, directory, name);
    if (step.action == Action::kRename) {
      CO_TRY(from, co_await directory_above(step.source));
      co_return co_await kernel_.rename(from, last_name_in(step.source), directory, name, false);
    }
    const bool writes = step.action == Action::kCreate;
    const posix::OpenRequest request{
        .process = kMixedProcess,
        .mode = {.reads = true, .writes = writes, .appends = step.appends},
        .creates = writes};
    CO_TRY(file, co_await kernel_.open(directory, name, request));
    open_.emplace(step.began, file);
    co_return mount::ErrnoResult<>();
  }

  posix::SystemCall<> on_file(Workspace& workspace, JournalStep& step) {
    const posix::Descriptor file = opened_by(workspace, *step.handle);
    if (step.changes()) {
      CO_TRY_VOID(co_await change(workspace, file, step));
      co_return co_await kernel_.sync(file);
    }
    if (step.action == Action::kRead) {
      CO_TRY(bytes, co_await kernel_.read(file, 0, kWholeFileBytes));
      step.records = workspace.decode(bytes);
    } else {
      CO_TRY(stat, co_await kernel_.stat(file.node));
      // One byte behind the last record says that the file's open block was out of reach.
      if (stat.length % workspace.journal.record_bytes == 1) co_return std::unexpected(EIO);
      step.count = stat.length / workspace.journal.record_bytes;
      step.modified = stat.modified;
    }
    co_return mount::ErrnoResult<>();
  }

  posix::SystemCall<> change(Workspace& workspace, posix::Descriptor file, JournalStep& step) {
    const uint64_t unit = workspace.journal.record_bytes;
    const metadata::FileRange range{step.offset * unit, step.count * unit};
    if (step.action == Action::kChmod)
      co_return co_await kernel_.set_stat(file.node, {.mode = step.mode});
    if (step.action == Action::kTruncate)
      co_return co_await kernel_.set_stat(file.node, {.length = range.length}, file.opened.handle);
    if (step.action != Action::kCopyRange)
      co_return co_await kernel_.write(file, range.offset, workspace.encode(step.records));
    CO_TRY(copied, co_await kernel_.copy_range(opened_by(workspace, *step.origin), 0, file, range));
    step.count = copied / unit;
    co_return mount::ErrnoResult<>();
  }

  posix::Kernel& kernel_;
  std::map<Instant, posix::Descriptor> open_;  // by JournalStep::began, which is unique in a run
};

}  // namespace

std::unique_ptr<Interface> mount_interface(posix::Kernel& kernel) {
  return std::make_unique<MountInterface>(kernel);
}

}  // namespace dogfs::sim::mixed
