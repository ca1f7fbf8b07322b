#pragma once
// Data directories that another user owns, as after one start as root: to the server they look like
// failed disks.

#include <string>
#include <vector>

namespace dogfs::tool {

// Returns one message for each directory that is, or directly contains, an entry that this process
// cannot use because another user owns it. The message names that user and the command to fix it.
std::vector<std::string> owned_by_others(const std::vector<std::string>& directories);

}  // namespace dogfs::tool
