#pragma once
// Checker: the user who makes the first directories of a run, sees all the time that the metadata
// servers answer, and when everything has healed, that every kind of operation works, that every
// acknowledged file can be read, and what there is at all. It needs a client alone: the cluster may
// be a simulated one or a real one. Who runs it bounds the time.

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
  static constexpr uint32_t kNumber = 0;  // the client of its operations

  explicit Checker(User& user);  // which outlives it

  // Those that OperationSource fills.
  Task<> make_directories();
  // Once; by turns a read and a change: each needs a leader, and the change a quorum's disks.
  Task<> probe();
  // Repeats the operation, as a new one each time, until it is done.
  Task<> insist(Operation operation, Buffer bytes);
  Task<> try_everything();
  // What was acknowledged.
  Task<> read_everything(FinalReads& reads);
  // What is below the root; if given, one directory is left for others to judge.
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
