#pragma once
// Checker: the client that creates a run's first directories and keeps probing the metadata
// servers. After the faults it checks that every kind of operation works, reads every acknowledged
// file, and lists the whole tree. It needs only a client, so the cluster may be simulated or real.
// The caller enforces time limits.

#include <cstdint>
#include <set>
#include <string>

#include "core/base/buffer.h"
#include "core/env/task.h"
#include "sim/check/durability.h"
#include "sim/check/final_tree.h"
#include "sim/check/history.h"

namespace dogfs {
class Env;
}

namespace dogfs::sim {

class User;

class Checker {
 public:
  static constexpr uint32_t kNumber = 0;  // the checker's client number in the history

  explicit Checker(User& user);  // `user` must outlive this object

  // Creates the top directories that OperationSource uses.
  Task<> make_directories();
  // Sends one probe, alternating reads and changes. Both need a leader, and a change also needs the
  // disks of a quorum.
  Task<> probe();
  // Retries the operation, as a new operation each time, until it succeeds.
  Task<> insist(Operation operation, Buffer bytes);
  Task<> try_everything();
  // Reads every file whose write was acknowledged.
  Task<> read_everything(FinalReads& reads);
  // Lists the whole tree, except the directories in `left_out`, which other oracles check.
  Task<> walk_everything(std::set<std::string> left_out, FinalTree& tree);

 private:
  Task<> try_quota(std::string directory);
  Task<size_t> ask(Act act, std::string path);
  Task<> visit(std::string path, FinalTree& tree);
  const Operation& told(size_t number) const;

  User& user_;
  Env& env_;
  uint64_t probes_ = 0;
};

}  // namespace dogfs::sim
