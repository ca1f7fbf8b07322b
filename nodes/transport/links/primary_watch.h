#pragma once
// PrimaryWatch: sends the records of one file to its primary, and notices when another primary
// would store them sooner (../README.md, "An append"). A file's records have no known end, so the
// watch counts the time that they have waited, and then compares the block's servers by echoes.
// Owned by an Appender; one thread; any number of records at a time.

#include <cstdint>

#include "core/env/env.h"
#include "core/env/task.h"
#include "core/namespace/api/operations/blocks.h"
#include "core/rpc/types.h"

namespace dogfs::rpc {
class Client;
}

namespace dogfs::nodes {

class ServerHealth;

class PrimaryWatch {
 public:
  PrimaryWatch(Env& env, rpc::Client& rpc, ServerHealth& health);

  struct Call {
    Address primary;
    Buffer message;
    Buffer record;
    Duration limit{};
  };
  // Like rpc::Client::call, but gives the call up as soon as is_slow() holds for its block.
  // `block` outlives the task.
  Task<Result<rpc::Reply>> send(const metadata::PlacedBlock* block, Call call);
  // Whether this block's primary was found to be far slower than its other servers.
  bool is_slow(BlockId block) const { return block == slow_block_; }

 private:
  enum class Verdict : uint8_t { kSound, kSlower, kFarSlower };

  void count_wait(Instant since);
  uint64_t present_rate(const Address& primary) const;
  bool is_probe_due(const Address& primary) const;
  Task<> judge(const metadata::PlacedBlock* block, Address primary);
  Task<Verdict> probe(const metadata::PlacedBlock* block, Address primary);

  Env& env_;
  rpc::Client& rpc_;
  ServerHealth& health_;
  Duration waited_{};  // while any record was overdue, since the last quick record or verdict
  Instant counted_until_ = Instant::min();
  Duration patience_;         // the wait that leads to the next probe
  uint64_t judged_rate_ = 0;  // of the primary's connection, when a probe last found it sound
  uint64_t bytes_in_flight_ = 0;
  uint64_t answered_bytes_ = 0;
  bool judging_ = false;
  BlockId slow_block_;
};

}  // namespace dogfs::nodes
