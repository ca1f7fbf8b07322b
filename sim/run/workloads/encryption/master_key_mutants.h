#pragma once
// The mutants of the master key's safekeeping, for the table of ../mutants.h. The operator's
// mishaps with key files find them.

#include <vector>

#include "sim/check/mutant.h"

namespace dogfs::sim {

inline std::vector<Mutant> master_key_mutants() {
  return {
      {"M370", {Oracle::kDurability}, "key_mishaps"},
      {"M371", {Oracle::kStatus}, "key_mishaps"},
      {"M372", {Oracle::kStatus}, "key_mishaps.broken"},
      {"M373", {Oracle::kDurability}, "key_mishaps.forgotten_server"},
      {"M374", {Oracle::kStatus}, "key_mishaps.broken"},
      {"M375", {Oracle::kStatus}, "key_mishaps.last_file"},
      {"M394", {Oracle::kLiveness}, "disk_searches"},
      {"M395", {Oracle::kDurability}, "key_mishaps.broken"},
  };
}

}  // namespace dogfs::sim
