#pragma once
// LogFile: the files that standard output and error of this process go to, if they are files. Who
// keeps logs (logrotate) renames them and asks the server to go on in new ones of the same name.

#include <array>
#include <string>

#include "core/base/error.h"
#include "net/runtime.h"

namespace dogfs::tool {

class LogFile {
 public:
  // Looks where they go now.
  LogFile();
  // kNotFound when neither is a file; kDenied, kNoSpace, kIo: it goes on in the old one.
  Result<void> reopen() const;

 private:
  std::array<std::string, 2> paths_;  // of descriptors 1 and 2; empty: not a file
};

// A log that is a file is begun anew on SIGHUP, for logrotate. A terminal that is closed ends its
// server, as it does other programs.
void reopen_log_on_hang_up(net::Runtime::Options& options);

}  // namespace dogfs::tool
