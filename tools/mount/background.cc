#include "tools/mount/background.h"

#include <cerrno>
#include <cstdlib>
#include <system_error>
#include <tuple>

#include <fcntl.h>
#include <pwd.h>
#include <unistd.h>

#include "net/line_log.h"
#include "tools/dogfs/cli/exit_code.h"
#include "tools/dogfs/cli/system_error.h"
#include "tools/mount/reports.h"
#include "tools/mount/supervisor.h"

namespace dogfs::tool {
namespace {

// Runs the supervisor as a daemon. Closes inherited descriptors, which would keep the caller's
// pipes open and its locks held.
[[noreturn]] void supervise_detached(const MountPlan& plan, int log, int report) {
  constexpr int kLog = 3;
  constexpr int kReport = 4;
  std::ignore = ::chdir("/");
  const int own_log = ::fcntl(log, F_DUPFD, kReport + 1);
  ::dup3(::fcntl(report, F_DUPFD, kReport + 1), kReport, O_CLOEXEC);
  ::dup3(own_log, kLog, O_CLOEXEC);
  ::closefrom(kReport + 1);
  const Descriptor nothing(::open("/dev/null", O_RDWR | O_CLOEXEC));
  ::dup2(nothing.get(), STDIN_FILENO);
  ::dup2(nothing.get(), STDOUT_FILENO);
  ::dup2(kLog, STDERR_FILENO);
  ::close(kLog);

  Descriptor caller(kReport);
  const Result<void> outcome = supervise_mount(plan, [&caller] {
    send_report(caller, {});
    caller.close();
  });
  if (caller) send_report(caller, outcome);
  if (!outcome) net::LineLog("mount", {}).error("{}", outcome.error().message);
  ::_exit(outcome ? kOk : exit_code(outcome.error().code));
}

}  // namespace

// Falls back to the passwd entry, because mount(8) may run its helpers without HOME.
std::filesystem::path default_mount_log() {
  const char* state = std::getenv("XDG_STATE_HOME");
  if (state != nullptr && *state == '/') return std::filesystem::path(state) / "dogfs/mount.log";
  const char* home = std::getenv("HOME");
  if (const passwd* user = ::getpwuid(::geteuid()); user != nullptr && (!home || *home != '/'))
    home = user->pw_dir;
  return std::filesystem::path(home == nullptr ? "/" : home) / ".local/state/dogfs/mount.log";
}

Result<Descriptor> open_mount_log(const std::filesystem::path& path) {
  std::error_code ignored;  // the open below reports any error
  std::filesystem::create_directories(path.parent_path(), ignored);
  Descriptor log(::open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
  if (!log) return fail_errno(errno, "cannot write the log (choose it by --log) " + path.string());
  return log;
}

Result<void> mount_in_background(const MountPlan& plan, const Descriptor& log) {
  TRY(channel, ReportChannel::make());
  const pid_t child = ::fork();
  if (child < 0) return fail_errno(errno, "cannot start the mount's process");
  if (child == 0) supervise_detached(plan, log.get(), channel.sender.get());
  channel.sender.close();
  return receive_report(channel.receiver);
}

}  // namespace dogfs::tool
