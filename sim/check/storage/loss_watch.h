#pragma once
// LossWatch: remembers since when each block of a file has had too few intact shards on the disks.
// A block that regains them, or that no file has any more, is forgotten. Pure.

#include <map>
#include <optional>
#include <string>

#include "core/base/time.h"
#include "core/namespace/state_machine.h"
#include "sim/check/storage/stored_shards.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

class LossWatch {
 public:
  void look(const StoredShards& holdings, Instant now);
  // Returns when the file first lost a block, or nothing if no block is lost.
  std::optional<Instant> lost_at(const metadata::StateMachine& state,
                                 const std::string& path) const;
  // Reports kDurability for the block that was lost first.
  void find_violations(Violations& violations) const;

 private:
  struct Loss {
    Instant since;
    uint32_t sound = 0;
    uint32_t needed = 0;
  };
  std::map<BlockId, Loss> losses_;
};

}  // namespace dogfs::sim
