#pragma once
// The mutants that the drills of large disks, clocks and memory must find. They are part of the
// list in sim/run/runner/mutants.h.

#include <vector>

#include "sim/check/mutant.h"

namespace dogfs::sim {

inline std::vector<Mutant> small_drill_mutants() {
  return {
      {"M4300", "a start reads no index", {Oracle::kLargeDisks}, ""},
      {"M4301",
       "a start overlooks the shards of a batch whose index is damaged",
       {Oracle::kRedundancy, Oracle::kDurability, Oracle::kVerdict},
       ""},
      {"M4302", "shards move into subdirectories before the upgrade", {Oracle::kLargeDisks}, ""},
      {"M4310", "entries are dated by the leader's own clock", {Oracle::kTrustedTime}, ""},
      {"M4311", "ages are judged by the leader's own clock", {Oracle::kTrustedTime}, ""},
      {"M4312", "a mount believes its own clock", {Oracle::kTrustedTime}, ""},
      {"M4320", "only the leader's own memory counts", {Oracle::kMemoryBudget}, ""},
      {"M4321", "removals are refused while the memory is full", {Oracle::kMemoryBudget}, ""},
      {"M4322", "removals give no memory back", {Oracle::kMemoryBudget}, ""},
      {"M4323", "clients make inline files while memory is short", {Oracle::kMemoryBudget}, ""},
  };
}

}  // namespace dogfs::sim
