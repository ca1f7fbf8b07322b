#pragma once
// DiskBalancer: moves shards between the disks of one chunk server: off a disk that an operator
// drains, and from the fullest to the emptiest while they are more than a tenth apart. One shard at
// a time, at the pace of repairs. Append logs are not moved: they go when their block is converted.
//
// A file "draining" in a data directory keeps the drain in force across restarts. Owned by the
// chunk node, which runs run(); one thread.

#include <optional>
#include <string>
#include <vector>

#include "core/base/error.h"
#include "core/chunk/shard_file.h"
#include "core/env/task.h"
#include "core/proto/messages.h"
#include "core/rpc/server.h"

namespace dogfs::chunk {
class AppendDisks;
class Disks;
}  // namespace dogfs::chunk

namespace dogfs::nodes {

class RepairPace;
class ShardVerdicts;

class DiskBalancer {
 public:
  struct Parts {
    chunk::Disks& disks;
    chunk::AppendDisks& logs;
    ShardVerdicts& verdicts;
    RepairPace& pace;
  };
  DiskBalancer(Env& env, const Parts& parts);

  void register_with(rpc::Server& server);
  // Finds the disks that are being drained. Call it before any shard is stored.
  Task<> recover();
  // Reloads the drain state of one disk, which may have been reopened after a failure.
  Task<> recover(size_t disk);
  // Moves shards between disks until cancelled.
  Task<> run();

 private:
  struct Move {
    size_t from = 0;
    size_t to = 0;
  };
  bool takes_shards(size_t disk) const;
  std::optional<Move> next_move() const;
  Task<bool> perform(Move move);
  Task<Result<rpc::Reply>> drain(rpc::Call call);
  Result<size_t> find(std::string directory) const;
  Result<void> plan(size_t disk, proto::DrainDiskReply& reply) const;
  Task<Result<void>> set_draining(size_t disk, bool draining);

  Env& env_;
  const Parts parts_;
  // Per disk: the last shard tried, to get past failures.
  std::vector<chunk::ShardName> tried_last_;
  std::vector<std::string> last_failure_;  // by disk: the error of the last move
};

}  // namespace dogfs::nodes
