#pragma once
// DirectoryStarts: how often a chunk server was started from each of its data directories. The
// number stands in the directory (file `starts`) and, from the registration on, in the cluster. One
// that the cluster had counted before is that of a copy, put back since: what its append logs
// lack may have been acknowledged. So they are set aside, and are not here any more; shards prove
// themselves against their rows. A life that lasts is counted again now and then, so that a copy
// which was made in it is told, too. Owned by the chunk node; one thread.
//
// A directory that is being made has the store id that its server drew (file `joining`), so that
// after a crash it joins as the same server.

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
  // Of disks that are open.
  DirectoryStarts(Env& env, chunk::Disks& disks);

  // Counts this start (again), durably, in each directory, and says so. One where that fails is
  // left out, and stays as it was.
  Task<std::vector<placement::DirectoryStart>> count();
  // The same for one disk that was reopened after a failure. It counts as a life of its own: the
  // cluster takes a count that it knows, of the same life, for a request that was repeated.
  Task<Result<placement::DirectoryStart>> count_return(size_t disk);
  // Whether this process counted it.
  bool is_own(const placement::DirectoryStart& start) const;
  // The cluster had counted these before. Durable when it returns; the next count() is above them.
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
  std::vector<StoreId> names_;         // by disk; 0: it failed
  std::map<StoreId, uint64_t> known_;  // what the cluster had counted
  std::vector<chunk::ShardName> lost_logs_;
};

// The store id of a server that joins with this blank directory: the one that stands there already,
// or `drawn`, once it is durable.
Task<Result<StoreId>> joining_store(Env& env, std::string directory, StoreId drawn);
// It became a data directory, or is not to be one.
Task<> end_joining(Env& env, std::string directory);

}  // namespace dogfs::nodes
