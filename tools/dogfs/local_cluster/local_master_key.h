#pragma once
// The master key of a local cluster: a file in the cluster's directory, outside the directories of
// its servers, for its owner alone.

#include <filesystem>

#include "core/base/error.h"
#include "tools/dogfs/master_key/master_key_location.h"

namespace dogfs::tool {

// Returns the key file's path. The file is created only once: a removed key is never replaced.
Result<std::filesystem::path> local_master_key(const std::filesystem::path& cluster_directory);

// Validates a master key that the operator gives, before anything is changed. kInvalid: it is a
// command, or no key; kPrecondition: the cluster has another file.
Result<void> check_given_master_key(const std::filesystem::path& cluster_directory,
                                    const MasterKeyLocation& given);
// After check_given_master_key(): links the cluster's key file to the given file, unless it exists.
Result<void> link_given_master_key(const std::filesystem::path& cluster_directory,
                                   const MasterKeyLocation& given);

}  // namespace dogfs::tool
