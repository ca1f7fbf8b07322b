#pragma once
// Expands and checks local paths from the command line. Each function looks at the file system
// once; its result may be outdated a moment later.

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/error.h"

namespace dogfs::tool {

// Expands each argument: to itself, or to its matches if it is an unexpanded pattern and no file
// has that name. "-" stays as it is. kNotFound: nothing matches; kInvalid: an argument is empty.
Result<std::vector<std::string>> expand_local_paths(const std::vector<std::string>& typed);

// Fails with kInvalid if the path is empty, or names a place in the cluster or on another machine.
Result<void> check_local_path(const std::string& path);

// Follows symbolic links.
bool is_local_directory(const std::string& path);

// Fails with kUnsupported for a pipe, socket or device, since opening it could block a multi-file
// transfer forever.
Result<void> check_not_special(const std::string& path);

Result<uint64_t> local_file_bytes(const std::string& path);

}  // namespace dogfs::tool
