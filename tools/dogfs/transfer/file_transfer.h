#pragma once
// put_file and get_file: one file between this machine and the cluster, with its mode and its
// modification time.

#include <string>

#include "core/base/error.h"
#include "core/env/task.h"
#include "nodes/client/client.h"
#include "tools/dogfs/transfer/tree.h"

namespace dogfs::tool {

// The mode for --as-new if the source has none, so that the replaced file's mode is not inherited.
inline constexpr uint16_t kModeAsNew = 0644;

class LocalSource;

// How a put treats the attributes of the file that it replaces.
enum class PreviousFile {
  kKept,      // owner, group, mode and labels stay
  kReplaced,  // no attribute of the old file stays
  kNothing,   // no old file exists, so no stat is needed
};

// The attributes that a file keeps when its content is replaced.
metadata::InodeAttributes kept_attributes(metadata::InodeAttributes old);

// Adds the new file's attributes and mtime to `options`. Fails if the stat of `path` fails with
// anything but kNotFound.
Task<Result<nodes::PutOptions>> put_options_for(nodes::Client& client, LocalSource& source,
                                                std::string path, PreviousFile before,
                                                nodes::PutOptions options);

// Uploads a local file with its mode and mtime. Errors come from Client::put or a stat.
Task<Result<nodes::PutResult>> put_file(nodes::Client& client, LocalSource& source,
                                        std::string path, PreviousFile before,
                                        nodes::PutOptions options);

}  // namespace dogfs::tool
