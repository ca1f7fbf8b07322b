#include "tools/dogfs/server/log_file.h"

#include <cerrno>
#include <filesystem>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/env/env.h"
#include "net/process.h"
#include "tools/dogfs/cli/system_error.h"

namespace dogfs::tool {
namespace {

// Returns the path of an open regular file, or "". The link in /proc is verified, because it shows
// other text once the file is deleted.
std::string path_of(int descriptor) {
  std::error_code error;
  const auto path =
      std::filesystem::read_symlink(fmt::format("/proc/self/fd/{}", descriptor), error).string();
  struct stat open{};
  struct stat named{};
  const bool same = !error && fstat(descriptor, &open) == 0 && S_ISREG(open.st_mode) &&
                    stat(path.c_str(), &named) == 0 && open.st_dev == named.st_dev &&
                    open.st_ino == named.st_ino;
  return same ? path : "";
}

}  // namespace

LogFile::LogFile() : paths_{path_of(STDOUT_FILENO), path_of(STDERR_FILENO)} {}

Result<void> LogFile::reopen() const {
  if (paths_[0].empty() && paths_[1].empty())
    return fail(Code::kNotFound, "the log is no file that could be opened again");
  for (size_t i = 0; i < paths_.size(); ++i) {
    if (paths_[i].empty()) continue;
    const int fd = ::open(paths_[i].c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
    if (fd < 0) return fail_errno(errno, fmt::format("cannot open {} again", paths_[i]));
    const int error = ::dup2(fd, static_cast<int>(i) + 1) < 0 ? errno : 0;
    ::close(fd);
    if (error != 0) return fail_errno(error, fmt::format("cannot go on in {}", paths_[i]));
  }
  return {};
}

void reopen_log_on_hang_up(net::Runtime::Options& options) {
  if (::isatty(STDERR_FILENO) == 1) return;
  options.hang_up = [file = LogFile()](net::Process& process) {
    const auto reopened = file.reopen();
    if (reopened)
      process.env().log().info("the log begins here, as asked by SIGHUP");
    else
      process.env().log().warning("SIGHUP: {}", reopened.error());
  };
}

}  // namespace dogfs::tool
