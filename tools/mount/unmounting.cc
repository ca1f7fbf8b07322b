#include "tools/mount/unmounting.h"

#include <csignal>
#include <string>

#include "tools/dogfs/cli/warning.h"
#include "tools/mount/mount_table.h"
#include "tools/mount/reports.h"
#include "tools/mount/supervisor.h"

namespace dogfs::tool {

Result<void> unmount(const std::filesystem::path& directory, bool force) {
  const std::string name = directory.string();
  const auto mount = find_mount(directory);
  if (!mount)
    return fail(Code::kNotFound,
                "DogFS is not mounted at {}; findmnt -t fuse.dogfs lists the mounts", name);
  const auto supervisor = contact_supervisor(mount->device, mount->owner);
  auto removed = remove_mount(*mount, force);
  if (!removed && removed.error().is(Code::kPrecondition))
    return fail(Code::kPrecondition,
                "{} is in use; close its files and leave its directories, or give --force", name);
  if (!removed) return removed;
  if (is_mounted_somewhere(*mount)) return {};
  if (!supervisor) {
    warn(name +
         " is unmounted, but its last changes are not confirmed: its supervisor has ended, "
         "or runs in another network namespace; see its log");
    return {};
  }

  // With --force, stop the supervisor too: a container may still have the file system mounted.
  const bool is_stopped =
      force && supervisor->process != 0 && ::kill(supervisor->process, SIGTERM) == 0;
  if (is_stopped) ::kill(supervisor->process, SIGCONT);
  auto ended = receive_report(supervisor->socket, is_stopped ? kStopLimit + 5s : kStopLimit / 4);
  if (ended || ended.error().is(Code::kUnknown)) return ended;
  if (!ended.error().is(Code::kDeadline))
    return fail(Code::kUnknown, "{} is unmounted, but {}", name, ended.error().message);
  return fail(Code::kUnknown,
              "{} is unmounted, but its process {} goes on: it waits for the cluster with changes, "
              "or serves another mount namespace; see its log",
              name, supervisor->process);
}

}  // namespace dogfs::tool
