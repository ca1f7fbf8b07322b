#pragma once
// SlotWatch: tracks the slots (partitions of the metadata) that each log entry writes to. An
// operation that writes to several must have a reason in
// core/namespace/api/operations/several_slots.def. Every test with a ClusterFixture checks that.

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "core/namespace/state_machine.h"

namespace dogfs::metadata {

class SlotWatch {
 public:
  // Call after each entry. Ignores session rows, since a result belongs to the slot it changed.
  void applied(const StateMachine& machine, const Operation& operation);
  // Operations that were seen to write to several slots.
  const std::set<std::string>& seen() const { return seen_; }

 private:
  std::map<Slot, uint64_t> digests_;  // a digest of each slot's rows
  bool known_ = false;                // `digests_` reflects the previous entry
  std::set<std::string> seen_;
};

}  // namespace dogfs::metadata
