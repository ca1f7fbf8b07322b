#pragma once
// Checks that files and their noncurrent versions have all their shards, and that chunk servers
// store what the metadata say. Files that are removed meanwhile are skipped. Tree snapshots are
// walked only if the servers' inventories are inconclusive, or all bytes are read.

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "nodes/client/client.h"
#include "nodes/client/group_admin.h"
#include "nodes/client/procedures/noncurrent_versions.h"
#include "nodes/client/stored_policy.h"

namespace dogfs::procedures {

struct WrongInventory {
  std::string name;  // the server's name
  uint64_t missing = 0;
  uint64_t unknown = 0;  // shards that no file needs
};

struct IncompleteBlock {
  const NoncurrentVersion& file;  // an empty `file.id` means the current version
  std::string name;               // the path, and the version if there is one
  const nodes::BlockShards& block;
  bool readable = false;
  bool lost = false;          // unreadable even if the unresponsive servers return
  std::string snapshot = {};  // the name of the tree snapshot that has the file; empty: the present
};

struct FsckRequest {
  std::vector<std::string> paths;
  bool names_only = false;  // do not compare the servers' inventories
  bool deep = false;        // read and verify every byte
  std::function<void(const WrongInventory&)> on_server = [](const WrongInventory&) {};
  std::function<void(const IncompleteBlock&)> on_block = [](const IncompleteBlock&) {};
  // Called for each file with a weaker storage policy than its directory. That is not damage.
  std::function<void(const NoncurrentVersion&, const nodes::StoredPolicy&)> on_weak =
      [](const NoncurrentVersion&, const nodes::StoredPolicy&) {};
};

struct FsckReport {
  uint64_t files = 0;
  uint64_t blocks = 0;
  uint64_t weak_files = 0;
  uint64_t missing = 0;  // shards missing on all servers together; `unknown` is summed likewise
  uint64_t unknown = 0;
  std::set<std::string> lost, unreadable, degraded;  // names of files
  std::vector<std::string> unresponsive_servers;

  bool is_whole() const {
    return lost.empty() && unreadable.empty() && degraded.empty() && missing == 0 &&
           unresponsive_servers.empty();
  }
};

// Damage is in the report. An error means that the check could not be finished.
Task<Result<FsckReport>> fsck(Env& env, nodes::Client& client, nodes::GroupAdmin& admin,
                              FsckRequest request);

}  // namespace dogfs::procedures
