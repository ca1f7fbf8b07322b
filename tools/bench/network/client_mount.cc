#include "tools/bench/network/client_mount.h"

#include <cerrno>
#include <csignal>
#include <thread>
#include <tuple>

#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tools/dogfs/cli/companion.h"
#include "tools/dogfs/cli/system_error.h"

namespace dogfs::tool {

Result<void> ClientMount::check_fuse_available() {
  if (::access("/dev/fuse", R_OK | W_OK) == 0) return {};
  return fail(Code::kDenied,
              "the rows of the mount need /dev/fuse; load the module fuse, or run as root");
}

ClientMount::~ClientMount() {
  // Kill the whole process group, which includes the mount's worker process.
  if (const auto leader = pid()) ::kill(-*leader, SIGKILL);
  std::ignore = process_.wait_until_gone(10s);
  ::umount2(path_.c_str(), MNT_DETACH);
}

bool ClientMount::mounted() const {
  struct stat inner{};
  struct stat outer{};
  return ::stat(path_.c_str(), &inner) == 0 && ::stat(path_.parent_path().c_str(), &outer) == 0 &&
         inner.st_dev != outer.st_dev;
}

Result<void> ClientMount::start() {
  if (::unshare(CLONE_NEWNS) != 0 ||
      ::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0)
    return fail_errno(errno, "a mount namespace");
  if (::mkdir(path_.c_str(), 0700) != 0) return fail_errno(errno, path_.string());
  TRY(program, server_program());
  TRY_VOID(scene_.on_client([&] {
    return process_.start(
        program, {"mount", path_, "--foreground", "--cluster", scene_.cluster().directory()});
  }));
  // No timeout is needed: a mount that cannot reach its cluster exits by itself.
  while (!mounted()) {
    TRY_VOID(scene_.check_not_interrupted());
    if (!pid())
      return fail(Code::kIo, "the mount ended; the end of its log:\n{}", process_.log_tail());
    std::this_thread::sleep_for(20ms);
  }
  return {};
}

}  // namespace dogfs::tool
