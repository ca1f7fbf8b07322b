#pragma once
// Lists the noncurrent object versions below a path, which directory listings do not show. Versions
// that are created or removed meanwhile may be left out.

#include <functional>
#include <string>
#include <vector>

#include "nodes/client/client.h"

namespace dogfs::procedures {

struct NoncurrentVersion {
  std::string path;  // the path of the version's object key
  std::string id = {};
  metadata::FileHandle file = {};
};
using VersionPageHandler = std::function<Task<Result<void>>(std::vector<NoncurrentVersion>)>;

// Passes the versions to `take` page by page, without delete markers. `path` may name one file.
Task<Result<void>> for_each_noncurrent_version(nodes::Client& client, std::string path,
                                               bool directory, VersionPageHandler take);

}  // namespace dogfs::procedures
