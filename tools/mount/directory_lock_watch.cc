#include "tools/mount/directory_lock_watch.h"

#include <fstream>
#include <sstream>
#include <string>

#include <fmt/format.h>

namespace dogfs::tool {
namespace {

constexpr std::chrono::seconds kLookAtLocksEvery{5};
constexpr std::chrono::hours kWarnOfLocksEvery{1};

}  // namespace

// Scans /proc/locks, with lines like "1: FLOCK ADVISORY WRITE 4711 00:2d:12 0 EOF" (device in hex).
void DirectoryLockWatch::look(const MountEntry& mount, net::LineLog& log) {
  const auto now = std::chrono::steady_clock::now();
  if (now < next_) return;
  next_ = now + kLookAtLocksEvery;
  unsigned major_number = 0;
  unsigned minor_number = 0;
  char colon = 0;
  std::istringstream(mount.device) >> major_number >> colon >> minor_number;
  const std::string device = fmt::format("{:02x}:{:02x}:", major_number, minor_number);
  std::ifstream locks("/proc/locks");
  for (std::string line; std::getline(locks, line);) {
    std::string skipped;
    std::string kind;
    std::string process;
    std::string file;
    std::istringstream(line) >> skipped >> skipped >> kind >> skipped >> process >> file;
    if (kind != "ADVISORY" || !file.starts_with(device)) continue;
    log.warning(
        "process {} has locked a directory or special file (inode {}); Linux keeps that lock "
        "within this mount, so lock a regular file to exclude other mounts",
        process, file.substr(device.size()));
    next_ = now + kWarnOfLocksEvery;
    return;
  }
}

}  // namespace dogfs::tool
