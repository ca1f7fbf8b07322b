#pragma once
// The mutants that the drills of large disks, clocks and memory must find. They are part of the
// list in sim/run/runner/mutants.h.

#include <vector>

#include "sim/check/mutant.h"

namespace dogfs::sim {

inline std::vector<Mutant> small_drill_mutants() {
  return {
      {"M4300", {Oracle::kLargeDisks}, ""},
      {"M4301", {Oracle::kRedundancy, Oracle::kDurability, Oracle::kVerdict}, ""},
      {"M4302", {Oracle::kLargeDisks}, ""},
      {"M4310", {Oracle::kTrustedTime}, ""},
      {"M4311", {Oracle::kTrustedTime}, ""},
      {"M4312", {Oracle::kTrustedTime}, ""},
      {"M4320", {Oracle::kMemoryBudget}, ""},
      {"M4321", {Oracle::kMemoryBudget}, ""},
      {"M4322", {Oracle::kMemoryBudget}, ""},
      {"M4323", {Oracle::kMemoryBudget}, ""},
  };
}

}  // namespace dogfs::sim
