#pragma once
// ServerOperator: the person who looks after the chunk servers. Now and then it has one emptied, or
// thinks better of it, or asks whether some may stop. At most one is being emptied at a time. In
// the end all serve again. Of a server with several disks it empties one for a moment.
//
// Node code: owned by the root task of a client that no fault touches.

#include <cstdint>
#include <string>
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

struct ServerCounts {
  uint64_t drains = 0;     // that were begun
  uint64_t cancelled = 0;  // of them
  uint64_t emptied = 0;    // of them, to the end
  uint64_t disk_drains = 0;
  uint64_t questions = 0;
  uint64_t refused = 0;
};

class ServerOperator {
 public:
  // All outlive it. `servers`: the names of all chunk servers.
  ServerOperator(Env& env, nodes::GroupAdmin& admin, std::vector<std::string> servers,
                 ServerCounts& counts)
      : env_(env), admin_(admin), servers_(std::move(servers)), counts_(counts) {}

  // One thing at a time, with pauses up to twice as long, until `*done`.
  Task<> work(Duration pause, const bool* done);
  // Returns when nothing is being emptied any more.
  Task<> let_all_serve();

 private:
  Task<> begin_drain();
  Task<> look_after_drain();
  Task<> ask();
  Task<> drain_a_disk();

  Env& env_;
  nodes::GroupAdmin& admin_;
  const std::vector<std::string> servers_;
  ServerCounts& counts_;
  std::string emptied_;      // by name; empty: none
  bool unanswered_ = false;  // its drain
};

// Nothing is missing, and nothing is to be moved.
bool is_whole(const proto::RepairReport& report);

}  // namespace dogfs::sim
