#pragma once
// The master key of a local cluster: a file in the cluster's directory, outside the directories of
// its servers, for its owner alone.

#include <filesystem>

#include "core/base/error.h"

namespace dogfs::tool {

// The file's path. It is made once only: a key that was taken away is not replaced by another.
Result<std::filesystem::path> local_master_key(const std::filesystem::path& cluster_directory);

}  // namespace dogfs::tool
