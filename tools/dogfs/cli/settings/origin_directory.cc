#include "tools/dogfs/cli/settings/origin_directory.h"

#include <cerrno>

#include <fcntl.h>
#include <nlohmann/json.hpp>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "tools/dogfs/cli/settings/settings_file.h"
#include "tools/dogfs/cli/system_error.h"

namespace dogfs::tool {

Result<OriginDirectory> OriginDirectory::of(const std::filesystem::path& directory) {
  struct statx status{};
  if (::statx(AT_FDCWD, directory.c_str(), 0, STATX_INO | STATX_BTIME, &status) != 0)
    return fail_errno(errno, directory.string());
  OriginDirectory home{.path = directory.string(),
                       .device = makedev(status.stx_dev_major, status.stx_dev_minor),
                       .inode = status.stx_ino};
  if ((status.stx_mask & STATX_BTIME) != 0)
    home.born = status.stx_btime.tv_sec * 1'000'000'000 + status.stx_btime.tv_nsec;
  return home;
}

nlohmann::json to_json(const OriginDirectory& home) {
  return {{"path", home.path},
          {"device", home.device},
          {"inode", fmt::to_string(home.inode)},  // JSON numbers are exact only up to 2^53
          {"born", fmt::to_string(home.born)}};
}

OriginDirectory origin_directory_from(const Settings& settings) {
  return {.path = settings.text("path"),
          .device = settings.number("device"),
          .inode = settings.digits("inode", 10),
          .born = static_cast<int64_t>(settings.digits("born", 10))};
}

}  // namespace dogfs::tool
