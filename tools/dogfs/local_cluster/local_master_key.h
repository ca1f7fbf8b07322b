#pragma once
// The master key of a local cluster: a file in the cluster's directory, outside the directories of
// its servers, for its owner alone.

#include <filesystem>

#include "core/base/error.h"
#include "tools/dogfs/master_key/master_key_place.h"

namespace dogfs::tool {

// The file's path. It is made once only: a key that was taken away is not replaced by another.
Result<std::filesystem::path> local_master_key(const std::filesystem::path& cluster_directory);

// Of a key that the operator gives, before anything is changed. kInvalid: it is a command, or no
// key; kPrecondition: the cluster has another file.
Result<void> check_given_master_key(const std::filesystem::path& cluster_directory,
                                    const MasterKeyPlace& given);
// After that check: links the cluster's file to the given file, unless the cluster has its file.
Result<void> link_given_master_key(const std::filesystem::path& cluster_directory,
                                   const MasterKeyPlace& given);

}  // namespace dogfs::tool
