#pragma once
// The operations of the benchmark of metadata groups, and the names that they work on. Numbered
// files are spread round-robin over kSpreadDirectories directories below one top-level directory;
// numbered objects are in one flat bucket.

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/error.h"
#include "core/base/ids.h"
#include "core/env/task.h"
#include "tools/bench/groups/grouped_cluster.h"
#include "tools/bench/timed_work.h"

namespace dogfs::nodes {
class Client;
}

namespace dogfs::tool::group_work {

inline constexpr uint32_t kSpreadDirectories = 256;
inline constexpr std::string_view kTop = "/spread";

// For each metadata group, the numbers of the benchmark directories that it stores.
using Directories = std::map<GroupId, std::vector<uint32_t>>;

std::string path_in(uint32_t directory, std::string_view name);
std::string file_path(uint64_t number);

// Makes the directories and the bucket.
Task<Result<void>> prepare(nodes::Client& client);
// Finds the metadata group of each directory. Needs a numbered file in each directory.
Task<Result<void>> find_groups(nodes::Client& client, Directories& out);

// A load of `in_flight` concurrent operations, in as few sessions as possible.
Effort effort_for_concurrency(uint32_t in_flight);

using NumberedWork = std::function<Task<Result<uint64_t>>(nodes::Client&, uint64_t number)>;
// Does the work for each number below `count`, with many in flight.
Result<void> for_each_number(GroupedCluster& cluster, uint64_t count, const NumberedWork& work);
// Creates the benchmark directories with one file each, and returns them by metadata group.
Result<Directories> spread_directories(GroupedCluster& cluster);

// A tree of empty files, spread evenly over folders. `bucket` is the path of an existing bucket.
struct FolderTree {
  std::string bucket;
  uint64_t folders = 1;
  uint64_t files = 0;  // total over all folders

  static std::string folder(uint64_t number);
};
Result<void> fill(GroupedCluster& cluster, const FolderTree& tree);

// Single metadata operations, with the result type that run_clients() expects.
Task<Result<uint64_t>> create(nodes::Client& client, std::string path);
Task<Result<uint64_t>> stat(nodes::Client& client, std::string path);
Task<Result<uint64_t>> put_object(nodes::Client& client, uint64_t number);
// Renames a file from `one` to `other` in even turns, and back in odd turns.
Task<Result<uint64_t>> rename_back_and_forth(nodes::Client& client, std::string one,
                                             std::string other, uint64_t turn);
// List the bucket's first page: as a native directory listing, and as an S3 listing.
Task<Result<uint64_t>> list_names(nodes::Client& client);
Task<Result<uint64_t>> list_objects(nodes::Client& client);

}  // namespace dogfs::tool::group_work
