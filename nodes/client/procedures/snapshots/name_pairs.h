#pragma once
// NamePairs: the names of a directory in a tree snapshot, side by side with the names of a present
// directory. It holds one page of each, and leaves out noncurrent versions and the cluster's own
// bookkeeping. The clients outlive it; one call at a time.

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "nodes/client/client.h"
#include "nodes/client/directory_pages.h"
#include "nodes/client/procedures/snapshots/restored_images.h"

namespace dogfs::procedures {

struct NamePair {
  RestoredPaths paths;
  std::optional<metadata::ImageFound> then = {};
  std::optional<metadata::ImageFound> now = {};
};

Task<Result<metadata::ImageFound>> image_at_path(nodes::Client& client, std::string path);
// Absent: nothing is at the path.
Task<Result<std::optional<metadata::ImageFound>>> image_if_any(nodes::Client& client,
                                                               std::string path);

class NamePairs {
 public:
  // Without `directory.now`, the present side is empty.
  NamePairs(nodes::Client& then, nodes::Client& now, const NamePair& directory);

  // Empty at the end. The caller may change the names that it has been given.
  Task<Result<std::vector<NamePair>>> next();

 private:
  struct Side {
    nodes::DirectoryPages pages;
    bool exists = true;
    std::deque<metadata::ImageFound> ahead = {};

    bool needs_page() const { return exists && ahead.empty() && !pages.at_end(); }
    std::optional<metadata::ImageFound> take(const std::string& name);
  };
  Task<Result<void>> fill(Side& side);

  const RestoredPaths paths_;
  Side then_;
  Side now_;
};

}  // namespace dogfs::procedures
