#pragma once
// Local paths as people type them, and what they are. Each function looks at the file system once;
// what it says may be over a moment later.

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/error.h"

namespace dogfs::tool {

// What each stands for: itself, or, when nothing has that name and it is a pattern that no shell
// has expanded, all that match it. "-" is itself. kNotFound: nothing matches;
// kInvalid: an empty one.
Result<std::vector<std::string>> expand_local_paths(const std::vector<std::string>& typed);

// kInvalid: it is empty, or names a place in the cluster or on another machine.
Result<void> check_local_path(const std::string& path);

// Behind a link, too.
bool is_local_directory(const std::string& path);

// kUnsupported: a pipe, socket or device is there. Among several files, none of these is opened: it
// could hold up the others for ever.
Result<void> check_not_special(const std::string& path);

Result<uint64_t> local_file_bytes(const std::string& path);

}  // namespace dogfs::tool
