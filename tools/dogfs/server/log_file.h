#pragma once
// LogFile: the files that standard output and error of this process go to, if they are files.
// logrotate renames them, and asks the server to reopen them under the original names.

#include <array>
#include <string>

#include "core/base/error.h"
#include "net/runtime.h"

namespace dogfs::tool {

class LogFile {
 public:
  // Records the current paths of standard output and standard error.
  LogFile();
  // kNotFound if neither stream is a file. After kDenied, kNoSpace or kIo the old file stays open.
  Result<void> reopen() const;

 private:
  std::array<std::string, 2> paths_;  // the files of stdout and stderr; empty if not a file
};

// A log file is reopened on SIGHUP, for logrotate. A terminal that is closed ends its server, as it
// does other programs.
void reopen_log_on_hang_up(net::Runtime::Options& options);

}  // namespace dogfs::tool
