#pragma once
// DirectoryStarts: counts the starts of a chunk server in each of its data directories. The count
// is stored in the directory (file `starts`) and, by the registration, in the cluster. A count that
// the cluster has seen before reveals a restored copy. Its append logs may lack acknowledged
// records, so they are set aside and count as missing; its shards are checked against their rows. A
// running server raises the count now and then, so that a copy made during the run is detected,
// too. Owned by the chunk node; one thread.
//
// A directory that is being created holds the store id that its server generated (file `joining`),
// so that after a crash it joins as the same server.

#include <map>
#include <set>
#include <utility>
#include <vector>

#include "core/base/error.h"
#include "core/base/ids.h"
#include "core/chunk/shard_file.h"
#include "core/env/task.h"
#include "core/placement/cluster_map.h"

namespace dogfs {
class Env;
}
namespace dogfs::chunk {
class Disks;
}

namespace dogfs::nodes {

class DirectoryStarts {
 public:
  // `disks` must be open.
  DirectoryStarts(Env& env, chunk::Disks& disks);

  // Raises the count durably in each directory, and returns the new counts. A directory where that
  // fails is left out.
  Task<std::vector<placement::DirectoryStart>> count();
  // Like count(), for one disk that was reopened after a failure. It uses a new random id, because
  // the cluster treats a known count with a known id as a retried request.
  Task<Result<placement::DirectoryStart>> count_return(size_t disk);
  // Whether this process recorded `start`.
  bool is_own(const placement::DirectoryStart& start) const;
  // Sets aside the append logs of directories that the cluster found to be restored copies. Durable
  // when it returns. The next count() exceeds the cluster's counts.
  Task<Result<void>> distrust(std::vector<placement::DirectoryStart> restored);
  // The append logs that were set aside since the last call.
  std::vector<chunk::ShardName> take_lost_logs() { return std::exchange(lost_logs_, {}); }

 private:
  Task<Result<placement::DirectoryStart>> count_disk(size_t disk, uint64_t life);
  Task<Result<uint64_t>> count(size_t disk, uint64_t above);
  Task<Result<void>> set_logs_aside(size_t disk, uint64_t count);

  Env& env_;
  chunk::Disks& disks_;
  const uint64_t life_;
  std::set<uint64_t> return_lives_;
  std::vector<StoreId> names_;         // the store id of each disk; 0 if the disk failed
  std::map<StoreId, uint64_t> known_;  // the cluster's counts for restored directories
  std::vector<chunk::ShardName> lost_logs_;
};

// The store id of a server that joins with this empty directory: the id that is stored there
// already, or else `drawn`, once it is durable.
Task<Result<StoreId>> joining_store(Env& env, std::string directory, StoreId drawn);
// Removes the file `joining`, when the join has finished or was given up.
Task<> end_joining(Env& env, std::string directory);

}  // namespace dogfs::nodes
