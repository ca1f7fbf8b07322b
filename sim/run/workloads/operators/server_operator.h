#pragma once
// ServerOperator: a simulated administrator of the chunk servers. Now and then it drains a server,
// cancels a drain, briefly drains one of a server's disks, or asks whether servers may be stopped.
// At most one server drains at a time. In the end all servers are back in service.
//
// Owned by the root task of a client that is exempt from faults.

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/error.h"
#include "core/base/time.h"
#include "core/env/task.h"
#include "core/proto/cluster_codec.h"

namespace dogfs {
class Env;
}
namespace dogfs::nodes {
class GroupAdmin;
}

namespace dogfs::sim {

class ErrorJudge;

struct ServerCounts {
  uint64_t drains = 0;     // drains started
  uint64_t cancelled = 0;  // drains cancelled
  uint64_t emptied = 0;    // drains completed
  uint64_t disk_drains = 0;
  uint64_t questions = 0;
  uint64_t refused = 0;
};

class ServerOperator {
 public:
  // The references must outlive this object. `servers` has the names of all chunk servers.
  ServerOperator(Env& env, nodes::GroupAdmin& admin, std::vector<std::string> servers,
                 ServerCounts& counts, ErrorJudge* errors = nullptr)
      : env_(env), admin_(admin), servers_(std::move(servers)), counts_(counts), errors_(errors) {}

  // `told` hears when a drain has begun, and when it has ended.
  void on_step(std::function<void()> told) { stepped_ = std::move(told); }
  // Performs one action at a time, with pauses of up to twice `pause`, until `*done` is set.
  // The last pause uses up little of `heals_within`.
  Task<> work(Duration pause, const bool* done, Duration heals_within);
  // Puts all servers back in service, and returns when no drain is left.
  Task<> cancel_all_drains();

 private:
  Task<> begin_drain();
  Task<> supervise_drain();
  Task<> ask();
  Task<> drain_a_disk();

  Env& env_;
  nodes::GroupAdmin& admin_;
  const std::vector<std::string> servers_;
  ServerCounts& counts_;
  ErrorJudge* const errors_;  // may be null
  std::string emptied_;       // the name of the server being drained, if any
  bool unanswered_ = false;   // the drain request got no answer
  std::function<void()> stepped_ = [] {};
};

// Whether the report shows no missing shard and no shard to move.
bool is_whole(const proto::RepairReport& report, uint64_t blocks_excused = 0);

}  // namespace dogfs::sim
