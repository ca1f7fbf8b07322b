#include "tools/dogfs/cluster_commands/cluster_log.h"

#include <sstream>
#include <string_view>
#include <utility>

namespace dogfs::tool {

// Finds the last warning or error in the log, whose lines begin with time, level and server name.
std::string last_complaint(const ServerProcess& process) {
  std::istringstream log(process.log_tail());
  std::string last;
  for (std::string line; std::getline(log, line);) {
    // The disks of a local cluster always share a file system, so that warning explains nothing.
    if (line.contains("are on the same file system")) continue;
    for (const std::string_view mark : {" warning ", " error "}) {
      const size_t level = line.substr(0, 40).find(mark);
      const size_t text = line.find(": ", level == std::string::npos ? level : level + mark.size());
      if (text != std::string::npos) last = line.substr(text + 2);
    }
    if (line.starts_with("dogfs: ") && !line.starts_with("dogfs: warning: ")) last = line.substr(7);
  }
  return last;
}

// Parses the server's fatal log message, which ends with its code: "the disk is full (no_space)".
std::optional<Error> exit_reason(const ServerProcess& process) {
  constexpr std::string_view kEnds = "this server ends: ";
  const std::string last = last_complaint(process);
  const size_t code = last.rfind(" (");
  if (!last.starts_with(kEnds) || code == std::string::npos || !last.ends_with(')'))
    return std::nullopt;
  const std::string_view name = std::string_view(last).substr(code + 2, last.size() - code - 3);
  for (int value = 1; value <= std::to_underlying(Code::kUnsupported); ++value)
    if (code_name(Code(value)) == name)
      return Error{Code(value), last.substr(kEnds.size(), code - kEnds.size())};
  return std::nullopt;
}

}  // namespace dogfs::tool
