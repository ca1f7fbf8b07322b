#pragma once
// ReplacementWatch: detects a chunk server that replaced another whose disk was not lost. An empty
// directory under a known name is usually an unmounted disk, so only an operator may declare it a
// replacement. Pure; owned by whoever follows the log.

#include <map>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "sim/check/linearizability.h"
#include "sim/check/raft/durable_disk.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

class ReplacementWatch {
 public:
  using Disks = std::vector<const DurableDisk*>;

  // Call for each command in log order, soon after its commit. Reports kIdentity if a chunk server
  // takes the name of another server whose disk was never lost.
  void follow(const CommittedCommand& committed, const Disks& disks, Violations& violations);
  uint64_t replaced() const { return replaced_; }

 private:
  std::map<std::string, StoreId> stores_;  // the current store id for each server name
  uint64_t replaced_ = 0;
};

}  // namespace dogfs::sim
