#pragma once
// DiskReattacher: takes a failed disk back once it works again. The disk must pass every probe for
// ten seconds, and for twice as long after each further failure, so that a flapping disk stays out.
// Then it is opened as at a start: its shards and append logs are listed again, and the cluster
// says whether it is a restored copy (directory_starts.h). Only then is it used. All its append
// logs are verified, and its shards are reported and scrubbed.
//
// Owned by the chunk node, which runs run(); one thread, a task for each disk.

#include <cstddef>

#include "core/base/error.h"
#include "core/base/time.h"
#include "core/env/task.h"

namespace dogfs {
class Env;
}
namespace dogfs::chunk {
class AppendDisks;
class Disks;
}  // namespace dogfs::chunk

namespace dogfs::nodes {

class DirectoryStarts;
class DiskBalancer;
class Heartbeat;
class ShardVerdicts;

class DiskReattacher {
 public:
  struct Parts {
    chunk::Disks& disks;
    chunk::AppendDisks& logs;
    DirectoryStarts& starts;
    Heartbeat& heartbeat;
    DiskBalancer& balancer;
    ShardVerdicts& verdicts;
  };
  DiskReattacher(Env& env, const Parts& parts) : env_(env), parts_(parts) {}

  // Watches for failed disks that work again, until cancelled.
  Task<> run();

 private:
  Task<> watch(size_t disk);
  Task<> wait_until_well(size_t disk, Duration probation);
  Task<Result<void>> take_back(size_t disk);

  Env& env_;
  const Parts parts_;
};

}  // namespace dogfs::nodes
