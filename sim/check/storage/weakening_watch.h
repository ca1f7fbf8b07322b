#pragma once
// WeakeningWatch: no recoding makes a block weaker than the directory of any file that has the
// block at that moment, however long ago the conversion has marked it. It judges clusters of one
// metadata group, from cluster version 20 on. Pure; owned by the MergedLog.

#include <set>
#include <utility>

#include "core/namespace/store/tables.h"
#include "sim/check/linearizability.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

class WeakeningWatch {
 public:
  explicit WeakeningWatch(Violations& violations) : violations_(violations) {}

  // `tables` have applied the command.
  void follow(const CommittedCommand& committed, const metadata::Tables& tables);

 private:
  Violations& violations_;
  std::set<std::pair<BlockId, Generation>> judged_;  // a commit may be repeated much later
};

}  // namespace dogfs::sim
