#pragma once
// Finds and opens the shard files and append logs in chunk servers' local data directories.
// No server runs; every function blocks.

#include <filesystem>
#include <functional>
#include <map>
#include <string>
#include <system_error>
#include <vector>

#include "nodes/client/procedures/recovery/rescue.h"

namespace dogfs::tool {

// kNotFound, kDenied, kInvalid: the file cannot be read.
Result<procedures::RawStoredFile> open_stored_file(const std::string& path);

// The shard files of one data directory, with those in subdirectories. `error` is set if the
// directory has no `shards`. A subdirectory that cannot be listed is left out.
std::vector<std::filesystem::path> shard_files_in(const std::filesystem::path& data_directory,
                                                  std::error_code& error);

// Finds the blocks in all data directories at or below these paths, newest first. kInvalid if there
// are none; kPrecondition if they belong to several clusters.
Result<std::map<BlockId, procedures::BlockFiles, std::greater<>>> find_blocks(
    const std::vector<std::string>& directories);

}  // namespace dogfs::tool
