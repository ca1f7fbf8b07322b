#pragma once
// Data directories that another user owns, as after one start as root: to the server they look like
// failed disks.

#include <string>
#include <vector>

namespace dogfs::tool {

// What of these directories, or directly in them, this process may not use because it belongs to
// another user, who that is, and what to type; one text for each directory that has such a thing.
std::vector<std::string> owned_by_others(const std::vector<std::string>& directories);

}  // namespace dogfs::tool
